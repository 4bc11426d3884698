import { Alert, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'

import { type Control, isSimulated } from '../api/controls'
import { get } from '../api/queries'
import { useServers } from '../api/servers'
import { Actor } from './Actor'
import { some } from './number'
import { servicesAt } from './targets'
import { Time } from './Time'

/** What some controls that were set together cover, who set them and why. */
export default function LiftFacts({ controls }: { controls: Control[] }) {
  const servers = useServers()
  const config = useQuery(get('/config')).data?.body
  const services = useMemo(
    () => servicesAt(config ?? {}, ...controls.flatMap((c) => [c.target, ...(c.also ?? [])])),
    [config, controls],
  )
  const [first] = controls
  if (!first) return null

  const endpoints = controls.flatMap((c) => c.covers?.endpoints ?? [])
  const names = [...new Set(endpoints.map((e) => servers.name(e.endpoint)))]
  const partial = !servers.of(first.target) && (first.covers?.count ?? 0) > endpoints.length

  return (
    <>
      <StillDown controls={controls} />
      <StaleData controls={controls} />
      <dl className="remedy">
        <div>
          <dt>Covers</dt>
          <dd>
            {partial ? `${names.slice(0, 5).join(', ')} and any others there` : some(names, 5) || 'no server'}
            {services.length > 0 && `, for ${some(services, 5)}`}
          </dd>
        </div>
        <div>
          <dt>Set by</dt>
          <dd>
            <span>
              <Actor id={first.actor} name={first.actorName} />, <Time at={first.createdAt} />
            </span>
          </dd>
        </div>
        <div>
          <dt>Why</dt>
          <dd>{first.reason}</dd>
        </div>
      </dl>
    </>
  )
}

/** A warning that the servers do not work, so that their clients would return later, with nobody watching. */
function StillDown({ controls }: { controls: Control[] }) {
  const failing = (c: Control) => c.label && c.label.tone !== 'drained' && c.action !== 'force-up' && !isSimulated(c)
  const label = controls.find(failing)?.label
  if (!label) return null

  return (
    <Alert color="red" variant="light" title={`It is ${label.text}`}>
      After this, clients return by themselves to each server as soon as it passes its health checks.
    </Alert>
  )
}

/** What to check before the drain of a real failover is lifted. */
function StaleData({ controls }: { controls: Control[] }) {
  const warnings = [...new Set(controls.flatMap((c) => c.liftWarnings ?? []))]
  if (warnings.length === 0) return null

  return (
    <Alert color="yellow" variant="light" title="Check the old site's data first">
      {warnings.map((text) => (
        <Text key={text} size="sm">
          {text.charAt(0).toUpperCase() + text.slice(1)}.
        </Text>
      ))}
    </Alert>
  )
}
