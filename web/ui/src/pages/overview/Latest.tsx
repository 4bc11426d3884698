import { Stack, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { memo } from 'react'

import type { Schemas } from '../../api/client'
import { Actor } from '../../shared/Actor'
import { EmptyState } from '../../shared/EmptyState'
import { Go } from '../../shared/Go'
import { changeText } from '../../shared/kinds'
import { count } from '../../shared/number'
import { Loaded } from '../../shared/Page'
import { Time } from '../../shared/Time'
import { latestQuery } from './ask'

type Revision = Schemas['Revision']

/** Changes of one kind that a node made one after the other are told as one: the steps of a ramp would push out all else. */
export function alike(list: readonly Revision[]): { first: Revision; count: number }[] {
  const out: { first: Revision; count: number }[] = []
  for (const r of list) {
    const last = out.at(-1)
    if (last && r.actor?.startsWith('node/') && last.first.kind === r.kind && last.first.actor === r.actor && last.first.object === r.object && (!r.object?.startsWith('drill/') || last.first.summary === r.summary)) last.count++
    else out.push({ first: r, count: 1 })
  }
  return out
}

/** The notes after a change: " (practice run, 3 times)". */
function aside(r: Revision, times: number): string {
  const objects = !r.object && !r.summary && times === 1 && (r.objects ?? 0) > 1 && `${count(r.objects!)} objects`
  const notes = [r.practice && 'practice run', times > 1 && `${times} times`, objects].filter(Boolean)
  return notes.length > 0 ? ` (${notes.join(', ')})` : ''
}

/** What operators changed last, and why. */
export const Changes = memo(function Changes() {
  const revisions = useQuery(latestQuery)
  return (
    <Loaded of={revisions}>
      {({ body }) => body.items.length === 0
        ? <EmptyState title="No changes yet" command="meridian apply -f meridian.yaml">Every change to the configuration, a zone or a drain creates a revision that records who made it and why.</EmptyState>
        : (
          <Stack gap={0} component="ul" className="plainlist">
            {alike(body.items).slice(0, 5).map(({ first: r, count: times }) => (
              <li key={r.revision} className="change">
                <div>
                  <Text size="sm" lh={1.35}><Go to="/changes/history/$revision" params={{ revision: String(r.revision) }} c="inherit">{changeText(r)}</Go>{aside(r, times)}</Text>
                  <Text size="xs" c="dimmed" lineClamp={1}><Actor id={r.actor} name={r.actorName} />{r.reason && ` · ${r.reason}`}</Text>
                </div>
                <Text size="xs" c="dimmed"><Time at={r.at} /></Text>
              </li>
            ))}
          </Stack>
        )}
    </Loaded>
  )
})
