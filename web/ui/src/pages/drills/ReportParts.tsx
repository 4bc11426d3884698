import { Stack, Text } from '@mantine/core'
import { useMemo } from 'react'

import type { Schemas } from '../../api/client'
import { type Column, DataTable } from '../../shared/DataTable'
import { countryName } from '../../shared/Effect'
import { StatusBadge } from '../../shared/Status'
import { Time, parseDuration, span } from '../../shared/Time'
import { type Report, after } from './words'

type Node = Schemas['ReportNode']

/** When each node answered without what left, what others saw of it as clients, and until when resolvers may have held what it had said. */
export function Nodes({ nodes, at, outage }: { nodes: Node[]; at: Report['at']; outage?: string }) {
  const start = at.decided ? new Date(outage ?? at.decided).getTime() : undefined
  const asked = nodes.some((n) => n.asked)
  const columns = useMemo<Column<Node>[]>(() => {
    const when = (t?: string, none = '–') => (!t ? <Text span size="sm" c="dimmed">{none}</Text> : start === undefined ? <Time at={t} full /> : <span className="num" title={t}>{after(start, t)}</span>)
    return [
      { key: 'node', title: 'Node', width: 'minmax(116px, 1fr)', sort: (n) => n.node, cell: (n) => <b className="mono">{n.node}</b> },
      { key: 'told', title: 'Status', width: '112px', cell: (n) => <StatusBadge state={n.reachable ? 'up' : 'down'} word={n.reachable ? 'reachable' : 'unreachable'} /> },
      { key: 'published', title: 'Changed', width: '88px', align: 'right', cell: (n) => when(n.publishedAt, 'unknown') },
      { key: 'last', title: 'Last served', width: 'minmax(96px, 1fr)', align: 'right', cell: (n) => when(n.lastAnswerAt, n.publishedAt ? 'none' : 'unknown') },
      ...(asked ? [
        { key: 'asked', title: 'Answered', width: '96px', align: 'right' as const, sort: (n: Node) => (n.asked ? (n.answered ?? 0) / n.asked : 2), cell: (n: Node) => n.asked ? <span className="num" style={{ color: (n.answered ?? 0) < n.asked ? 'var(--m-down-text)' : undefined }}>{n.answered ?? 0}/{n.asked}</span> : <Text span size="sm" c="dimmed">–</Text> },
        { key: 'seen', title: 'Last seen', width: 'minmax(80px, 1fr)', align: 'right' as const, cell: (n: Node) => when(n.lastSeenAt, n.answered ? 'never' : 'unknown') },
      ] : []),
      { key: 'ttl', title: 'TTL', width: '60px', align: 'right', cell: (n) => n.maxTTL !== undefined ? <span className="num">{n.maxTTL} s</span> : '' },
      { key: 'closed', title: 'Expired', width: 'minmax(98px, 1fr)', align: 'right', cell: (n) => when(n.closesAt) },
    ]
  }, [start, asked])
  return (
    <Stack gap="md">
      <DataTable label="Nodes" rows={nodes} columns={columns} id={(n) => n.node} height="400px" />
      {asked && <Text size="xs" c="dimmed">“Last served” is when the node last put a removed server in a DNS answer. To verify this, the nodes also send test DNS queries (20 per second at first). “Answered” counts the test queries that the node answered. “Last seen” is the last time that a test query got the old answer.</Text>}
    </Stack>
  )
}

/** Clients that came to what had left though no well-behaved resolver could send them there any more. */
export function Residual({ of }: { of: Schemas['ReportResidual'] }) {
  const columns = useMemo<Column<Schemas['Residual']>[]>(() => [
    { key: 'client', title: 'Network', width: 'minmax(140px, 1fr)', cell: (r) => <span className="mono">{r.client}</span> },
    { key: 'where', title: 'Location', width: 'minmax(110px, 1fr)', cell: (r) => [r.country ? countryName(r.country) : '', r.asn ? `AS${r.asn}` : ''].filter(Boolean).join(', ') || 'unknown' },
    { key: 'to', title: 'Destination', width: 'minmax(110px, 1fr)', cell: (r) => <span className="mono">{r.to}</span> },
    ...(of.top.some((r) => r.source) ? [{ key: 'source', title: 'Source', width: '120px', cell: (r: Schemas['Residual']) => r.source ?? '' }] : []),
    { key: 'first', title: 'First seen', width: '204px', align: 'right', cell: (r) => <Time at={r.firstAt} full /> },
    { key: 'count', title: 'Requests', width: '88px', align: 'right', cell: (r) => <span className="num">{r.count}</span> },
    { key: 'after', title: 'Last seen', width: '150px', align: 'right', cell: (r) => <span className="num" title={r.lastAt}>{span(parseDuration(r.after))} late</span> },
  ], [of])
  return <DataTable label="Clients seen after cached answers expired" rows={of.top} columns={columns} id={(r) => `${r.client} ${r.to} ${r.source ?? ''}`} />
}
