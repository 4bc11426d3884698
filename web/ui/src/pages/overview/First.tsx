import { Stack, Text } from '@mantine/core'

import { Command, EmptyState } from '../../shared/EmptyState'
import { Go } from '../../shared/Go'
import { Panel } from '../../shared/Panel'
import { EditLink } from '../edit/EditLink'

const document = `regions:
  - {name: us-east,    place: {iata: IAD}}
  - {name: eu-central, place: {iata: FRA}}
monitors:
  - {name: web, https: {path: /healthz, host: www.example.com}, interval: 10s, confirm: 1s, maxFailureRate: 20%}
pools:
  - {name: web-us-east,    region: us-east,    monitor: web, endpoints: [{name: a, address: 192.0.2.10}]}
  - {name: web-eu-central, region: eu-central, monitor: web, endpoints: [{name: a, address: 198.51.100.10}]}
services:
  - name: www.example.com
    ttl: 30
    steer: {nearest: [{pool: web-us-east}, {pool: web-eu-central}]}`

/** The overview of an empty cluster. */
export function First() {
  return (
    <Stack gap="md" maw={860}>
      <EmptyState
        title="Create your first service"
        action={
          <EditLink to="/new/service" size="sm">
            New service
          </EditLink>
        }
      >
        Enter a hostname and the addresses of your servers. Meridian then sets up the DNS zone, the server pools and a
        health check for you. Clients are sent to the servers that are up.
      </EmptyState>
      <Panel title="Or use the command line">
        <Stack gap="sm">
          <Text size="sm">
            <Go to="/zones" className="underlined">
              Create or import a zone
            </Go>
            . Then save this as meridian.yaml, with your own names and addresses:
          </Text>
          <Command text={document} />
          <Text size="sm">Apply the file, then check which answer a client gets and why:</Text>
          <Command text="meridian apply -f meridian.yaml" />
          <Command text="meridian explain www.example.com --client 91.10.0.1" />
        </Stack>
      </Panel>
    </Stack>
  )
}
