import { Group, Select } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { getRouteApi } from '@tanstack/react-router'
import { useMemo } from 'react'

import { kinds } from '../../api/kinds.gen'
import { bare } from '../../api/names'
import { get } from '../../api/queries'
import { Go } from '../../shared/Go'
import { Page } from '../../shared/Page'
import { Editor } from '../edit/Editor'
import { kindOfList, namesIn, nounOf } from '../edit/model/objects'

const route = getRouteApi('/app/changes/new')

const example = {
  regions: [{ name: 'REGION', place: { iata: 'FRA' } }],
  pools: [{ name: 'POOL', region: 'REGION', monitor: 'MONITOR', endpoints: [{ name: 'a', address: '192.0.2.1' }] }],
}

const withForm = [
  'services',
  'pools',
  'monitors',
  'regions',
  'templates',
  'safetyRules',
  'secondaryZones',
  'zoneTransfers',
  'drillPlans',
].map(kindOfList)

export default function Propose() {
  const { object = '' } = route.useSearch()
  const navigate = route.useNavigate()
  const config = useQuery(get('/config')).data?.body
  const choices = useMemo(
    () => [
      { value: 'document', label: 'New objects, or several at once' },
      ...[...new Set([...withForm, ...kinds])].map((k) => ({
        group: nounOf(k),
        items: namesIn(config ?? {}, k.list).map((name) => `${k.name}/${name}`),
      })),
    ],
    [config],
  )
  const kind = kinds.find((k) => object.startsWith(`${k.name}/`))
  const name = kind && bare(object)
  return (
    <Page
      title="Propose a change"
      lead="Edit the configuration as YAML or JSON and save it for review. Nothing changes until the draft is published."
    >
      <Group align="flex-end">
        <Select
          label="Object"
          data={choices}
          value={object || null}
          searchable
          limit={80}
          allowDeselect={false}
          placeholder="Choose what to change"
          w={420}
          onChange={(v) => void navigate({ search: { object: v ?? undefined }, replace: true })}
        />
        {name && withForm.includes(kind) && (
          <Go to="/edit/$kind/$name" params={{ kind: kind.path.slice(1, -1), name }} style={{ paddingBottom: 8 }}>
            Use the form instead
          </Go>
        )}
      </Group>
      {(name || object === 'document') && (
        <Editor
          id={`proposal/${object}`}
          kind={kind}
          name={name}
          start={kind ? undefined : () => example}
          proposal
          next={() => '/changes'}
        />
      )}
    </Page>
  )
}
