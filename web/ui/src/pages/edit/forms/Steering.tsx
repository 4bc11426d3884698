import { Group, NativeSelect } from '@mantine/core'
import type { ReactNode } from 'react'

import { countryName } from '../../../shared/Effect'
import { alpha2 } from '../../../shared/map/iso'
import { percents } from '../../../shared/shares'
import { useForm } from '../fields/context'
import { Field } from '../fields/Fields'
import { Add, Errors, Grid, MoveButtons, OptionsButton, RemoveButton, useDisclosure } from '../fields/layout'
import { type FieldSpec, type Spec, type VariantSpec, lacks, under } from '../fields/spec'
import { continents } from '../model/cities'
import { isObject, listOf, objectOf, valueAt, withItem, withValue } from '../model/json'
import { type BranchKind, branchKind, branchKinds, isLeaf, withKind } from '../model/tree'
import { place } from './Region'

export const lastResort: VariantSpec = {
  label: 'Last resort',
  keys: ['lastResort'],
  variants: [
    {
      label: 'Use the default',
      is: lacks('lastResort'),
      start: () => ({}),
      help: 'By default, if every server is down, Meridian prefers those that still respond to dead ones.',
      legacyHelp: 'By default, if every server is down, Meridian answers as if all of them were up.',
    },
    ...Object.entries({
      all: 'Serve all servers',
      responsive: 'Prefer slow servers to dead ones',
      lastGood: 'Serve the last good answer',
      nodata: 'Return no records',
    }).map(([value, label]) => ({
      label,
      is: (o: Record<string, unknown>) => o.lastResort === value,
      start: () => ({ lastResort: value }),
    })),
    {
      label: 'Use a separate pool or branch',
      is: (o) => isObject(o.lastResort),
      start: () => ({ lastResort: { pool: '' } }),
    },
  ],
}

let countries: Record<string, string> | undefined

function places(): Spec[] {
  const entry = (code: string) => [code, `${countryName(code)} (${code})`] as const
  countries ??= Object.fromEntries(
    Object.values(alpha2)
      .map(entry)
      .sort((a, b) => a[1].localeCompare(b[1])),
  )
  return under('match', [
    { key: 'continents', label: 'Continents', type: 'choices', options: continents },
    { key: 'countries', label: 'Countries', type: 'choices', options: countries, custom: /^[A-Z]{2}$/ },
  ])
}

const weight: FieldSpec = { key: 'weight', label: 'Weight', type: 'number', hint: '1' }
const distance: Spec[] = [
  {
    key: 'bias',
    label: 'Bias',
    type: 'number',
    hint: '0',
    help: 'Enter -99 to 99. A higher value makes Meridian treat this pool or branch as closer to clients, so it gets more of them.',
  },
  {
    ...weight,
    help: 'If several pools or branches have the same location, their weights decide how clients are split between them',
  },
  { ...place, hint: 'Same as its region' },
]

/** The options that a branch has because of its parent's kind. */
const childOptions: Partial<Record<BranchKind, Spec[]>> = {
  nearest: distance,
  latency: distance,
  geo: under('match', [
    { key: 'subdivisions', label: 'States or provinces', type: 'words', help: 'ISO 3166-2 codes, such as US-CA' },
    { key: 'asns', label: 'AS numbers', type: 'numbers', help: 'Separate with commas' },
    {
      key: 'cidrs',
      label: 'Networks',
      type: 'words',
      help: 'For example 192.0.2.0/24. Do not use this field to hide addresses, because any client can claim to be in these networks. For private addresses, use the option “Give my own networks different answers” instead.',
    },
  ]),
}

const ownOptions: Spec[] = [
  {
    key: 'role',
    label: 'Database role',
    type: 'choice',
    hint: 'Any server',
    when: (o) => branchKind(o) === 'pool',
    options: { primary: 'The primary', replica: 'Replicas' },
  },
  {
    key: 'minAvailable',
    label: 'Minimum available pools or branches',
    type: 'number',
    hint: '1',
    when: (o) => !isLeaf(branchKind(o)),
  },
  lastResort,
  {
    key: 'fence',
    label: 'Keep clients on the pool or branch for their location, even if it is down',
    type: 'flag',
    when: (o) => branchKind(o) === 'geo',
  },
]

const kindOptions = Object.entries(branchKinds).map(([value, { label }]) => ({ value, label }))

interface BranchProps {
  at: string
  name: string // for screen readers: "child 2.1"
  caption?: string
  parent?: BranchKind
  share?: string
  tools?: ReactNode
}

/** One branch of a steering tree, with the branches below it. */
export function Branch({ at, name, caption, parent, share, tools }: BranchProps) {
  const { doc, edit } = useForm()
  const body = isObject(valueAt(doc, `${at}/to`)) ? `${at}/to` : at
  const branch = objectOf(valueAt(doc, body))
  const kind = branchKind(branch)
  const inherited = (parent && childOptions[parent]) ?? []
  const more = useDisclosure(at, [...inherited, ...ownOptions])
  const target: FieldSpec = {
    key: kind,
    label: branchKinds[kind].label,
    type: 'reference',
    list: kind === 'pool' ? 'pools' : 'templates',
    hint: kind === 'pool' ? 'Choose or create a pool' : 'Choose a template',
    required: true,
    unlabelled: true,
  }
  return (
    <div className="edit-branch">
      <div className="edit-node" role="group" aria-label={name}>
        {caption && <p className="edit-caption">{caption}</p>}
        {parent === 'geo' && <Grid at={at} specs={places()} />}
        <div className="edit-row">
          <NativeSelect
            aria-label={`Type of ${name}`}
            className="edit-kind"
            data={kindOptions}
            value={kind}
            onChange={({ currentTarget: { value } }) =>
              edit((d) => withValue(d, body, withKind(branch, value as BranchKind)))
            }
          />
          <div className="edit-grow">
            {isLeaf(kind) ? <Field at={body} spec={target} /> : <p className="edit-note">{branchKinds[kind].about}</p>}
          </div>
          {parent === 'weighted' && (
            <div className="edit-weight">
              <span aria-hidden>Weight</span>
              <Field at={at} spec={{ ...weight, unlabelled: true }} />
              <span className="num">{share}</span>
            </div>
          )}
          <div className="edit-tools">
            <OptionsButton name={name} of={more} />
            {tools}
          </div>
        </div>
        {more.open && (
          <div className="edit-inset">
            {inherited.length > 0 && <Grid at={at} specs={inherited} />}
            <Grid at={body} specs={ownOptions} />
          </div>
        )}
        {!more.open && more.inUse.length > 0 && <p className="edit-note">Set: {more.inUse.join(', ')}</p>}
        <Errors at={at} />
      </div>
      {!isLeaf(kind) && <Children at={body} kind={kind} name={name} />}
      <LastResort at={body} name={name} />
    </div>
  )
}

export function LastResort({ at, name }: { at: string; name: string }) {
  const pointer = `${at}/lastResort`
  const label = `last resort of ${name}`
  return (
    isObject(valueAt(useForm().doc, pointer)) && (
      <div className="edit-children">
        <Branch at={pointer} name={label} caption="Last resort" tools={<RemoveButton name={label} at={pointer} />} />
      </div>
    )
  )
}

function Children({ at, kind, name }: { at: string; kind: BranchKind; name: string }) {
  const { doc, edit } = useForm()
  const list = `${at}/${kind}`
  const weights = listOf(valueAt(doc, list)).map((b) => Math.max(0, Number(objectOf(b).weight ?? 1) || 0))
  const total = weights.reduce((sum, w) => sum + w, 0)
  const shares = percents(weights.map((w) => (total ? w / total : 1 / weights.length)))
  const fallback = `${at}/default`
  const hasDefault = valueAt(doc, fallback) !== undefined
  return (
    <div className="edit-children">
      {weights.map((w, i) => {
        const child = name === 'steering' ? `child ${i + 1}` : `${name}.${i + 1}`
        const caption = kind === 'failover' ? (i ? `Fallback ${i}` : 'First choice') : undefined
        const tools = (
          <>
            {kind === 'failover' && <MoveButtons name={child} list={list} index={i} />}
            <RemoveButton name={child} at={`${list}/${i}`} />
          </>
        )
        return (
          <Branch
            key={i}
            at={`${list}/${i}`}
            name={child}
            caption={caption}
            parent={kind}
            share={total && !w ? 'reserve' : shares[i]}
            tools={tools}
          />
        )
      })}
      {hasDefault && (
        <Branch
          at={fallback}
          name={`default of ${name}`}
          caption="Everyone else"
          tools={<RemoveButton name={`default of ${name}`} at={fallback} />}
        />
      )}
      <Group gap="xs">
        <Add aria-label={`Add pool or branch to ${name}`} onClick={() => edit((d) => withItem(d, list, { pool: '' }))}>
          Add pool or branch
        </Add>
        {kind === 'geo' && !hasDefault && (
          <Add onClick={() => edit((d) => withValue(d, fallback, { pool: '' }))}>Add a default</Add>
        )}
      </Group>
    </div>
  )
}
