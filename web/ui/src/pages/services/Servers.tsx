import { Group, Text } from '@mantine/core'
import { useMemo, useState } from 'react'

import { useAddresses } from '../../api/addresses'
import { bare } from '../../api/names'
import { useServers } from '../../api/servers'
import { type EndpointHealth, reason, sinceOf, toneOf } from '../../api/standing'
import { type Column, DataTable } from '../../shared/DataTable'
import { DrainOrLift } from '../../shared/Drain'
import { EndpointLink } from '../../shared/EndpointLink'
import { useOwnedEndpoints, withOwners } from '../../shared/ManagedBy'
import { percentsBy } from '../../shared/shares'
import { StatusBadge, urgency } from '../../shared/Status'
import { Time, parseDuration } from '../../shared/Time'
import { Go } from '../../shared/Go'
import { endpointUrgency, endpointWord } from '../health/matrix'
import { ChangeServer, EditButton } from './edits/Dialogs'

/** The fastest and the slowest that vantages find an endpoint now. */
export function latency(e: EndpointHealth): string {
  const ms = e.checks
    .flatMap((c) => c.reports)
    .filter((r) => r.latency && r.fresh && r.status === 'up')
    .map((r) => parseDuration(r.latency))
  if (ms.length === 0) return ''
  const f = (v: number) => (v < 10 ? v.toFixed(1) : v.toFixed(0))
  const [lo, hi] = [Math.min(...ms), Math.max(...ms)]
  return f(lo) === f(hi) ? `${f(lo)} ms` : `${f(lo)} to ${f(hi)} ms`
}

interface Row {
  e: EndpointHealth
  addresses: string[]
  name: string
  repeated: boolean // the server is in several of the service's pools
  share: number
  percent: string
}

/** Nothing for an endpoint that has only other records. */
function Change(props: { verb: 'Replace' | 'Remove'; service: string; addresses: string[] }) {
  if (props.addresses.length === 0) return null
  return (
    <EditButton
      size="compact-xs"
      aria-label={`${props.verb} ${props.addresses.join(', ')}`}
      dialog={(close) => <ChangeServer {...props} close={close} />}
    >
      {props.verb}
    </EditButton>
  )
}

/** A service's servers, with their health and share of traffic. Regions with a failure come first. */
export function Servers({
  endpoints,
  shares,
  service,
}: {
  endpoints: readonly EndpointHealth[]
  shares: Map<string, number>
  service: string
}) {
  const servers = useServers()
  const addresses = useAddresses()
  const rows = useMemo<Row[]>(() => {
    // With several endpoints in one answer, the probabilities add up to more than 1.
    const total = Math.max(
      1,
      [...shares.values()].reduce((sum, share) => sum + share, 0),
    )
    const percents = percentsBy([...shares].map(([id, share]) => [id, share / total] as const))
    const urgent = endpoints.toSorted(
      (a, b) =>
        Number(b.state === 'down') - Number(a.state === 'down') ||
        a.region.localeCompare(b.region) ||
        endpointUrgency(a) - endpointUrgency(b),
    )
    const byServer = Map.groupBy(endpoints, (e) => servers.of(e.endpoint))
    return [...Map.groupBy(urgent, (e) => e.region).values()].flat().map((e) => ({
      e,
      name: servers.name(e.endpoint),
      repeated: byServer.get(servers.of(e.endpoint))!.length > 1,
      addresses: addresses.get(e.endpoint) ?? [],
      share: shares.get(e.endpoint) ?? 0,
      percent: percents.get(e.endpoint) ?? '0 %',
    }))
  }, [endpoints, shares, addresses, servers])
  const owned = useOwnedEndpoints()
  const [q, setQ] = useState('')
  const columns = useMemo<Column<Row>[]>(
    () => [
      {
        key: 'endpoint',
        title: 'Server',
        width: 'minmax(130px, 2fr)',
        wrap: true,
        sort: (r) => r.name,
        text: (r) => `${r.e.endpoint} ${r.e.region} ${r.e.addresses?.join(' ') ?? ''}`,
        cell: (r) => <EndpointLink id={r.e.endpoint} addresses={r.e.addresses} withPool={r.repeated} fw={600} />,
      },
      {
        key: 'region',
        title: 'Region',
        width: 'minmax(112px, 1fr)',
        wrap: true,
        sort: (r) => r.e.region,
        cell: (r) => <span className="mono">{r.e.region}</span>,
      },
      {
        key: 'state',
        title: 'State',
        width: 'minmax(200px, 3fr)',
        wrap: true,
        sort: (r) => urgency[toneOf(r.e)],
        cell: (r) => (
          <>
            <StatusBadge state={toneOf(r.e)} word={endpointWord(r.e)} />
            <Text size="xs" c="dimmed">
              {reason(r.e)}
            </Text>
          </>
        ),
      },
      {
        key: 'since',
        title: 'Since',
        width: '130px',
        sort: (r) => sinceOf(r.e) ?? '',
        cell: (r) => sinceOf(r.e) && <Time at={sinceOf(r.e)} />,
      },
      {
        key: 'share',
        title: 'Clients',
        width: '76px',
        align: 'right',
        sort: (r) => -r.share,
        cell: (r) => <span className="num">{r.percent}</span>,
      },
      {
        key: 'latency',
        title: 'Round trip',
        width: '104px',
        align: 'right',
        cell: (r) => {
          const l = latency(r.e)
          return l && <span className="num">{l}</span>
        },
      },
      {
        key: 'act',
        title: '',
        width: '268px',
        align: 'right',
        cell: (r) => (
          <Group gap={6} justify="flex-end" wrap="nowrap">
            <Go
              to="/edit/$kind/$name"
              params={{ kind: 'pool', name: r.e.pool }}
              search={{ endpoint: bare(bare(r.e.endpoint)), service }}
              size="xs"
              aria-label={`Edit ${r.name}`}
            >
              Edit
            </Go>
            <Change verb="Replace" addresses={r.addresses} service={service} />
            <DrainOrLift target={r.e.endpoint} covering={r.e.controls} service={service} />
            <Change verb="Remove" addresses={r.addresses} service={service} />
          </Group>
        ),
      },
    ],
    [service],
  )
  return (
    <DataTable
      label="Servers"
      rows={rows}
      columns={withOwners(columns, rows, (r) => owned.get(r.e.endpoint))}
      id={(r) => r.e.endpoint}
      none="No servers to show."
      height="460px"
      {...(endpoints.length > 12 ? { filter: { value: q, set: setQ, placeholder: 'Name, address, region' } } : {})}
    />
  )
}
