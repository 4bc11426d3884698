import { Stack, Text } from '@mantine/core'

import type { Schemas } from '../../api/client'
import { bare } from '../../api/names'
import { Go } from '../../shared/Go'
import { count } from '../../shared/number'
import { Panel } from '../../shared/Panel'
import { Folded } from './Folded'
import { addressIn } from './words'

function Server({ server, withError }: { server: Schemas['IncidentServer']; withError: boolean }) {
  const name = server.name ?? server.address ?? bare(server.endpoint)
  const facts = [server.region, withError && server.error, server.recovered && 'recovered']

  // The link searches by address, because the endpoint may have another server by now.
  return (
    <Text component="li" size="sm" className="anywhere">
      <Go to="/health" search={{ q: addressIn(name) }} className="mono underlined">
        {name}
      </Go>
      {facts.map((fact) => fact && ` · ${fact}`)}
    </Text>
  )
}

/** The servers that failed in an incident. It leaves out an error that all share and the timeline has. */
export function Servers({ incident }: { incident: Schemas['Incident'] }) {
  const servers = incident.machines ?? incident.servers ?? []
  const total = incident.machineCount ?? incident.serverCount ?? 0
  if (servers.length === 0) return null

  const error = servers[0]?.error
  const told = servers.every((s) => s.error === error) && incident.timeline?.some((e) => e.text.includes(error ?? ''))

  return (
    <Panel title="Failed servers" note={total > 1 && count(total)}>
      <Folded of={servers} total={total} most={5} noun="servers">
        {(shown) => (
          <Stack component="ul" gap="xs" className="plainlist" aria-label="Failed servers">
            {shown.map((server, i) => (
              <Server key={i} server={server} withError={!told} />
            ))}
          </Stack>
        )}
      </Folded>
    </Panel>
  )
}
