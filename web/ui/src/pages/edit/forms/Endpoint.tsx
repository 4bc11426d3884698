import { Button, type ButtonProps, Group } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'

import { get } from '../../../api/queries'
import { DrainOrLift } from '../../../shared/Drain'
import { ManagedBy } from '../../../shared/ManagedBy'
import { RowName } from '../../../shared/rowName'
import { type FormState, useForm } from '../fields/context'
import { Fields } from '../fields/Fields'
import { Add, Errors, Grid, More, OptionsButton, RemoveButton, useDisclosure } from '../fields/layout'
import { type FieldSpec, type Spec, type Variant, type VariantSpec, has, lacks, under } from '../fields/spec'
import { type Json, isWithin, listOf, objectOf, textOf, valueAt, withItem } from '../model/json'
import { freeName, nameOf, namesIn } from '../model/objects'
import { probeTarget } from './Monitor'

/** One input for `address`, `addresses` and `hostname`. */
export const address: FieldSpec = {
  key: 'address',
  label: 'Address',
  type: 'words',
  hint: 'IP addresses or a hostname',
  lens: {
    keys: ['address', 'addresses', 'hostname'],
    read: (e) => [e.address, ...listOf(e.addresses), e.hostname].filter(Boolean),
    write: (value) => {
      const words = listOf(value).map(textOf)
      if (words.length !== 1) return words.length ? { addresses: words } : {}
      return /^[\d.]+$|[:/]|^(\d+\.){3}\w*$/.test(words[0]!) ? { address: words[0] } : { hostname: words[0] }
    },
  },
}

export const monitor: FieldSpec = {
  key: 'monitor',
  label: 'Monitor',
  type: 'reference',
  list: 'monitors',
  when: lacks('monitors'),
}

export function monitorSet({ doc, config }: FormState): VariantSpec {
  const options = [...namesIn(doc, 'monitors'), ...namesIn(config, 'monitors')]
  const chosen = (o: Json) => [o.monitor, ...Object.values(objectOf(o.monitors)).flatMap(listOf)].filter(Boolean)
  const several = (label: string, key: string, extra: Json = {}): Variant => ({
    label,
    is: has(`monitors/${key}`),
    start: (o) => ({ monitors: { ...extra, [key]: chosen(o) } }),
    fields: under('monitors', [
      { key, label: 'Monitors', type: 'choices', options, required: true },
      { key: 'atLeast', label: 'Monitors that must pass', type: 'number', required: true, when: has('monitors/of') },
    ]),
  })
  return {
    label: 'Combine monitors',
    keys: ['monitors'],
    clears: ['monitor'],
    variants: [
      {
        label: 'Use one monitor',
        is: lacks('monitors'),
        start: (o) => (chosen(o).length ? { monitor: chosen(o)[0] } : {}),
      },
      several('All must pass', 'all'),
      several('One must pass', 'any'),
      several('Several must pass', 'of', { atLeast: 1 }),
    ],
  }
}

const records = ['MX', 'TXT', 'SRV', 'SVCB', 'HTTPS'].map((type): Spec => ({
  key: `records/${type}`,
  label: `${type} records`,
  type: 'lines',
  hint: 'One per line',
}))

function useSpecs(pool: string, index: number): { at: string; main: FieldSpec[]; options: Spec[] } {
  const form = useForm()
  const at = `${pool}/endpoints/${index}`
  const endpoint = objectOf(valueAt(form.doc, at))
  const regionName = endpoint.region ?? valueAt(form.doc, `${pool}/region`)
  const region = [...listOf(form.doc.regions), ...listOf(form.config.regions)].find((r) => nameOf(r) === regionName)
  const azs = listOf(objectOf(region).azs).map(textOf)
  return {
    at,
    main: [
      { key: 'name', label: 'Server name', required: true },
      { ...address, required: !endpoint.records },
      { key: 'weight', label: 'Weight', type: 'number', hint: '1' },
    ],
    options: [
      {
        key: 'resolve',
        label: 'Answer with',
        type: 'choice',
        hint: 'A CNAME',
        options: { flatten: 'The hostname’s addresses' },
        when: has('hostname'),
      },
      { key: 'region', label: 'Region', type: 'reference', list: 'regions', hint: 'Same as the pool' },
      { key: 'az', label: 'Availability zone', type: 'choice', options: azs, when: () => azs.length > 0 },
      { ...monitor, hint: 'Same as the pool' },
      monitorSet(form),
      ...under('probe', probeTarget),
      {
        key: 'removeAfter',
        label: 'Remove when down for',
        type: 'duration',
        hint: 'Never',
        help: 'Meridian then deletes the server. Time counts only while another server of the pool is up.',
      },
      { key: 'labels', label: 'Labels', type: 'labels', help: 'One key=value per line' },
    ],
  }
}

export function EndpointFields({ pool, index }: { pool: string; index: number }) {
  const { at, main, options } = useSpecs(pool, index)
  return (
    <>
      <Grid at={at} specs={main} />
      <More label="Server options" at={at} specs={options} />
      <More label="Other records" at={at} specs={records} />
    </>
  )
}

/** The Drain button of a stored endpoint. It lifts instead if the endpoint's pool or region is drained. */
export function DrainEndpoint({ pool, name, button }: { pool: string; name: string; button?: ButtonProps }) {
  const target = `endpoint/${pool}/${name}`
  const health = useQuery(get('/health', { params: { query: { pool, state: 'drained' } } })).data?.body.items
  const covering = health?.find((e) => e.endpoint === target)?.controls

  return <DrainOrLift target={target} covering={covering} button={button} />
}

/** A row's Drain button, if the row's name is that of a stored endpoint and of no other row. */
function DrainRow({ pool, name }: { pool: string; name: string }) {
  const { doc, base } = useForm()
  const count = (of?: Json) => listOf(valueAt(of, `${pool}/endpoints`)).filter((e) => nameOf(e) === name).length
  if (count(base?.doc) !== 1 || count(doc) !== 1) return null
  return (
    <span className="edit-drain">
      <RowName value={name}>
        <DrainEndpoint pool={nameOf(valueAt(base?.doc, pool))} name={name} />
      </RowName>
    </span>
  )
}

function Row({ pool, index }: { pool: string; index: number }) {
  const { at, main, options } = useSpecs(pool, index)
  const more = useDisclosure(at, [...options, ...records])
  const name = `server ${index + 1}`
  const endpoint = valueAt(useForm().doc, at)
  return (
    <li aria-label={`Server ${index + 1}`}>
      <div className="edit-endpoint">
        <Fields at={at} specs={main} />
        <div className="edit-tools">
          <DrainRow pool={pool} name={nameOf(endpoint)} />
          <OptionsButton name={name} of={more} />
          <RemoveButton name={name} at={at} />
        </div>
      </div>
      <ManagedBy of={endpoint} />
      <Errors at={at} />
      {more.open && (
        <div className="edit-inset">
          <Grid at={at} specs={options} />
          <More label="Other records" at={at} specs={records} />
        </div>
      )}
    </li>
  )
}

export function withEndpoint(doc: Json, pool: string): Json {
  return withItem(doc, `${pool}/endpoints`, {
    name: freeName('server', listOf(valueAt(doc, `${pool}/endpoints`)).map(nameOf), true),
  })
}

const firstRows = 20

/** A pool's endpoints. A long list starts with its first rows only, so that typing stays fast. */
export function EndpointList({ pool }: { pool: string }) {
  const { doc, edit, issues } = useForm()
  const at = `${pool}/endpoints`
  const rows = listOf(valueAt(doc, at)).map((_, i) => i)
  const [hiddenUpTo, setHiddenUpTo] = useState(rows.length)
  const hidden = rows.slice(firstRows, hiddenUpTo)
  if (issues.some((issue) => hidden.some((i) => isWithin(issue.pointer, `${at}/${i}`)))) setHiddenUpTo(0)
  const add = () => {
    setHiddenUpTo(Math.min(hiddenUpTo, rows.length))
    edit((d) => withEndpoint(d, pool))
  }
  return (
    <>
      <ul className="edit-list edit-endpoints">
        {rows.map((i) => !hidden.includes(i) && <Row key={i} pool={pool} index={i} />)}
      </ul>
      <Errors at={at} />
      <Group gap="xs">
        <Add onClick={add}>Add server</Add>
        {hidden.length > 0 && (
          <Button variant="default" size="compact-sm" onClick={() => setHiddenUpTo(0)}>
            Show {hidden.length} more
          </Button>
        )}
      </Group>
    </>
  )
}
