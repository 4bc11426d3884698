import { useQuery } from '@tanstack/react-query'

import { bare } from '../api/names'
import { get } from '../api/queries'
import { useServers } from '../api/servers'
import { useZone } from './prefs'
import { percent } from './Share'
import { type Span, spans } from './spans'
import { fullTime, useNow } from './Time'
import { type Step, lossText, stepsOf } from './timeline'
import { uptime, uptimeText } from './uptime'

const bars = 96

export interface Bar { from: number; to: number; status: Step['status'] | 'none'; down: number; loss: number }

/** A time line as bars of one length: at their worst, so that no short failure is lost. */
export function barsOf(points: readonly Step[], from: number, to: number, step: number, count = bars): Bar[] {
  const width = (to - from) / count
  const list = Array.from({ length: count }, (_, i): Bar => ({ from: from + i * width, to: from + (i + 1) * width, status: 'none', down: 0, loss: 0 }))
  const rank = { none: 0, up: 1, unknown: 2, degraded: 3, down: 4 }
  for (const p of points) {
    const at = new Date(p.at).getTime()
    const first = Math.max(0, Math.floor((at - from) / width))
    const last = Math.min(count - 1, Math.ceil((at + step - from) / width) - 1)
    for (let i = first; i <= last; i++) {
      const b = list[i]!
      if (rank[p.status] > rank[b.status]) b.status = p.status
      b.down = Math.max(b.down, p.down)
      b.loss = Math.max(b.loss, p.loss ?? 0)
    }
  }
  return list
}

const stepOf = (text: string) => { let ms = 0; for (const [, n, u] of text.matchAll(/([\d.]+)([hms])/g)) ms += Number(n) * { h: 3_600_000, m: 60_000, s: 1000 }[u as 'h']; return ms }

/** An endpoint's history up to now. It is read once a minute, and after a change. */
export function useStripHistory(endpoint: string, over: Span) {
  const minute = Math.floor(useNow() / 60_000) * 60_000
  const from = new Date(minute - spans[over] * 1000 + (over === '90d' ? 300_000 : 0)).toISOString() // what is older than 90 days is refused, by the node's clock
  return useQuery({
    ...get('/health/{endpoint}/history', { params: { path: { endpoint: bare(endpoint) }, query: { from, step: `${Math.max(10, Math.floor(spans[over] / bars))}s` } } }),
    placeholderData: (old) => old, staleTime: 60_000,
  })
}

/** How an endpoint was over a time, in bars, with its share of time that it was up. */
export function HealthStrip({ endpoint, over }: { endpoint: string; over: Span }) {
  const name = useServers().name(endpoint)
  const [zone] = useZone()
  const q = useStripHistory(endpoint, over)
  const h = q.data?.body
  if (!h) return <div className="strip" aria-busy={!q.error}>{q.error ? <small>{q.error.message}</small> : null}</div>
  if (h.checks.length === 0) return <div className="striprow"><div className="strip"><small>not monitored</small></div></div>
  const begin = new Date(h.from).getTime(), end = new Date(h.to).getTime(), step = stepOf(String(h.step))
  const points = h.checks.flatMap(stepsOf)
  const up = uptime(h.checks, h)
  const list = barsOf(points, begin, end, step)
  const failures = h.checks.flatMap((c) => c.changes).filter((c) => c.status === 'down').length
  return (
    <div className="striprow">
      <div className="strip" role="img" aria-label={`${name} over ${over}: ${up === undefined ? 'no data' : `up ${percent(up)} of the time`}, went down ${failures} time${failures === 1 ? '' : 's'}${points.some((p) => p.loss) ? ', and at times failed many probes' : ''}`}>
        {list.map((b) => <i key={b.from} data-status={b.status} title={`${fullTime(new Date(b.from), zone)}: ${b.status === 'none' ? 'no data' : b.down > 0 ? `down for ${percent(b.down)} of this period` : b.loss > 0 ? lossText(b.loss) : b.status}`} />)}
      </div>
      <span className="num stripsum">{up === undefined ? '–' : uptimeText(up)}</span>
    </div>
  )
}
