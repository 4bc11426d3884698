import { Group, Skeleton, Stack, Text } from '@mantine/core'

import { useFailingStates } from '../../api/failing'
import { useStale } from '../../api/guard'
import { Countdown } from '../../shared/Countdown'
import { Go } from '../../shared/Go'
import { count } from '../../shared/number'
import { Panel } from '../../shared/Panel'
import { Points } from '../../shared/Points'
import { StateIcon } from '../../shared/Status'
import { Time } from '../../shared/Time'
import { type Trouble, useTroubles } from './troubles'

const most = 12

/** Every fault with its cause, its age and a link to the details. */
export function Problems({ planned }: { planned: boolean }) {
  const troubles = useTroubles()
  const failing = useFailingStates().size > 0
  const old = useStale() !== undefined
  const note = [troubles?.length && count(troubles.length), old && 'may be out of date'].filter(Boolean).join(', ')
  return (
    <Panel className="panel first" title="Problems" note={note} aria-label="Problems">
      {troubles?.length === 0 && failing ? (
        <Text size="sm">There are no problems apart from the services listed above.</Text>
      ) : troubles ? (
        <List troubles={troubles} old={old} planned={planned} />
      ) : (
        <Skeleton height={60} />
      )}
    </Panel>
  )
}

function List({ troubles, old, planned }: { troubles: Trouble[]; old: boolean; planned: boolean }) {
  if (troubles.length === 0) {
    const fine = planned ? 'No problems, only planned work.' : 'No problems.'
    return (
      <Group gap={8}>
        <StateIcon state={old ? 'unknown' : 'up'} size={13} />
        <Text size="sm">{old ? 'There were no problems at the last update.' : fine}</Text>
      </Group>
    )
  }
  return (
    <ul className="plainlist">
      {troubles.slice(0, most).map((t) => (
        <li key={t.key} className="trouble">
          <StateIcon state={t.state} size={13} />
          <div>
            <Text size="sm" lh={1.35}>
              {t.what}
            </Text>
            {t.why && (
              <Text size="xs" c="dimmed" lineClamp={2}>
                {t.why}
              </Text>
            )}
            {t.points && (
              <Text component="div" size="xs" c="dimmed">
                <Points of={t.points} most={3} />
              </Text>
            )}
            {t.control && <Countdown control={t.control} />}
          </div>
          <Stack gap={0} align="flex-end">
            {t.since && (
              <Text size="xs" c="dimmed">
                <Time at={t.since} />
              </Text>
            )}
            {t.to}
          </Stack>
        </li>
      ))}
      {troubles.length > most && (
        <li>
          <Go to="/health" search={{ state: 'wrong' }}>
            Show {count(troubles.length - most)} more on the Health page
          </Go>
        </li>
      )}
    </ul>
  )
}
