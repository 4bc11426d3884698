import { Text } from '@mantine/core'
import { useMemo } from 'react'

import type { Schemas } from '../../api/client'
import type { Explained } from '../../api/explain'
import type { EndpointHealth } from '../../api/standing'
import { Panel } from '../../shared/Panel'
import { Pipeline } from '../../shared/Pipeline'
import { readTree } from '../../shared/steering'
import { useTemplates } from './uses'

const listed = 8

/** The tree that answers a service's inside sources. `explained` is given if the chosen client is one of them. */
export function Inside({
  inside,
  explained,
  endpoints,
}: {
  inside: Schemas['Inside']
  explained?: Explained
  endpoints: Map<string, EndpointHealth[]>
}) {
  const templates = useTemplates()
  const tree = useMemo(() => readTree(inside.steer, templates), [inside, templates])
  const more = inside.sources.length - listed
  return (
    <Panel title="Inside steering">
      <Text size="sm" mb="sm" className="anywhere">
        Queries that come from <span className="mono">{inside.sources.slice(0, listed).join(', ')}</span>
        {more > 0 && ` and ${more} more networks`} get the answers shown here instead of the public ones. Meridian never
        sends these answers to other networks, and leaves them out of zone transfers.
      </Text>
      <Pipeline label="The inside steering tree" tree={tree} explained={explained} endpoints={endpoints} />
    </Panel>
  )
}
