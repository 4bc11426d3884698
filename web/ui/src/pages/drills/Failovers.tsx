import { Group, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'

import { Actor } from '../../shared/Actor'
import { Go } from '../../shared/Go'
import { Panel } from '../../shared/Panel'
import { Time } from '../../shared/Time'
import { Advice } from './Advice'
import { FailoverPhase } from './ClientsNow'
import { runsQuery } from './history'

const mostEnded = 5

/** The real failovers that are under way and, unless `open` is set, the latest that have ended. */
export function Failovers({ plan, open }: { plan?: string; open?: boolean }) {
  const all = useQuery(runsQuery({ real: true, plan, open })).data?.body.items ?? []
  const runs = [...all.filter((run) => !run.over), ...all.filter((run) => run.over).slice(0, mostEnded)]
  if (runs.length === 0) return null

  return (
    <Panel title="Real failovers">
      <ul className="plainlist">
        {runs.map((run) => (
          <li key={run.id} className="change">
            <div>
              <Group gap="xs">
                <Go to="/drills/$id" params={{ id: run.id }} className="mono">
                  {run.id}
                </Go>
                <FailoverPhase id={run.id} phase={run.phase} />
                <Text size="sm">
                  {run.plan.name}: {run.reason}
                </Text>
              </Group>
              {run.phase === 'waiting-approval' && (
                <Advice text={`It goes on once somebody else approves it: meridian failover approve ${run.id}`} />
              )}
              {!run.over && run.next?.map((text) => <Advice key={text} text={text} />)}
            </div>
            <Text size="xs" c="dimmed">
              <Actor id={run.actor} name={run.actorName} />, <Time at={run.createdAt} />
            </Text>
          </li>
        ))}
      </ul>
    </Panel>
  )
}
