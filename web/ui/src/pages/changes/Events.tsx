import { Text } from '@mantine/core'

import { useLive } from '../../api/events'
import { useServers } from '../../api/servers'
import { Page } from '../../shared/Page'
import { Panel } from '../../shared/Panel'
import { useZone } from '../../shared/prefs'
import { Time, fullTime, spoken } from '../../shared/Time'
import { Tabs } from './Tabs'

const timestamp = /\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ/g

/** The node's events, newest first. */
export default function Events() {
  const events = useLive((l) => l.events)
  const servers = useServers()
  const [zone] = useZone()
  const readable = (text: string) =>
    spoken(servers.inText(text, 'partName').replace(timestamp, (at) => fullTime(new Date(at), zone)))

  return (
    <Page title="Changes">
      <Tabs />
      <Panel>
        {events.length === 0 && (
          <Text size="sm" c="dimmed">
            No events yet.
          </Text>
        )}
        <ul className="plainlist" aria-live="polite">
          {events.map((e) => (
            <li key={`${e.node}:${e.seq}`} className="change">
              <Text size="sm">{readable(e.text)}</Text>
              <Text size="xs" c="dimmed">
                <Time at={e.at} />
              </Text>
            </li>
          ))}
        </ul>
      </Panel>
    </Page>
  )
}
