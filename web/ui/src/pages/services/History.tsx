import { SegmentedControl, Text } from '@mantine/core'

import type { EndpointHealth } from '../../api/standing'
import { EndpointLink } from '../../shared/EndpointLink'
import { HealthStrip, useStripHistory } from '../../shared/HealthStrip'
import { count } from '../../shared/number'
import { Panel } from '../../shared/Panel'
import { type Span, spans } from '../../shared/spans'
import { urgency } from '../../shared/Status'
import { Time } from '../../shared/Time'

const most = 20 // of more, half

/** When the strips were read. They are read together, so one stands for all. */
function AsOf({ endpoint, over }: { endpoint: string; over: Span }) {
  const at = useStripHistory(endpoint, over).data?.body.to
  return at && <>, as of <Time at={at} /></>
}

/** How a service's endpoints were over time. */
export function History({ endpoints, all, over, set }: { endpoints: readonly EndpointHealth[]; all: number; over: Span; set: (s: Span) => void }) {
  const shown = endpoints.length > most ? endpoints.toSorted((a, b) => urgency[a.state] - urgency[b.state]).slice(0, most / 2) : endpoints
  return (
    <Panel title="Health over time" note={<>uptime{shown[0] && <AsOf endpoint={shown[0].endpoint} over={over} />}</>} actions={<SegmentedControl size="xs" value={over} onChange={(v) => set(v as Span)} data={Object.keys(spans).map((s) => ({ value: s, label: s.replace(/\d+/, '$& ') }))} aria-label="Time range" />}>
      <div className="strips">
        {shown.map((e) => <div key={e.endpoint} className="stripline"><EndpointLink id={e.endpoint} /><HealthStrip endpoint={e.endpoint} over={over} /></div>)}
      </div>
      {all > most && <Text size="xs" c="dimmed" mt={6}>Showing {shown.length} of {count(all)} servers, beginning with those that are not up. The Health page lists all of them.</Text>}
    </Panel>
  )
}
