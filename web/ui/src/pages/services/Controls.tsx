import { Group, Text } from '@mantine/core'

import { useControls } from '../../api/controls'
import type { EndpointHealth } from '../../api/standing'
import { Actor } from '../../shared/Actor'
import { Countdown } from '../../shared/Countdown'
import { DrainAction, LiftAction } from '../../shared/Drain'
import { EndsNote } from '../../shared/Ends'
import { Go } from '../../shared/Go'
import { TargetName } from '../../shared/Named'
import { Panel } from '../../shared/Panel'
import { RowName } from '../../shared/rowName'
import { Time } from '../../shared/Time'

/** The drains and other controls that affect a service. */
export function Controls({ endpoints, service }: { endpoints: readonly EndpointHealth[]; service: string }) {
  const items = useControls().data?.body.items
  const ids = new Set(endpoints.flatMap((e) => e.controls ?? []))
  const own = (items ?? []).filter((c) => ids.has(c.id) || c.target === `service/${service}`)
  const regions = [...new Set(endpoints.map((e) => e.region).filter(Boolean))].sort()
  return (
    <Panel title="Drains" note={own.length ? String(own.length) : undefined}>
      <ul className="plainlist">
        {own.map((c) => (
          <li key={c.id} className="work">
            <div>
              <span>
                <Go to="/controls/$id" params={{ id: c.id }} fw={600} className="mono">
                  <TargetName target={c.target} />
                </Go>
              </span>
              <RowName value={c.id}>
                <LiftAction id={c.id} what={c.target} />
              </RowName>
            </div>
            <Countdown control={c} />
            <small>
              {c.reason} · <Actor id={c.actor} name={c.actorName} /> · <Time at={c.createdAt} />
              <EndsNote control={c} />
            </small>
          </li>
        ))}
      </ul>
      {regions.length > 0 && regions.length <= 12 && (
        <Group gap="sm" mt="sm">
          <Text size="xs" c="dimmed">
            Drain a region:
          </Text>
          {regions.map((r) => (
            <Group key={r} gap={6}>
              <Text size="sm" className="mono">
                {r}
              </Text>
              <RowName value={r}>
                <DrainAction target={`region/${r}`} service={service} />
              </RowName>
            </Group>
          ))}
        </Group>
      )}
    </Panel>
  )
}
