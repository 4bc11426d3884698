import { Button, Group, Stack, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { type ReactNode, useEffect, useState } from 'react'

import { get } from '../../api/queries'
import { seldom } from '../../api/refresh'
import { Panel } from '../../shared/Panel'
import { StatusBadge } from '../../shared/Status'
import { EditLink } from '../edit/EditLink'
import { inside } from '../zones/registrar'
import { setSettingUp } from './setup'

function Step({
  title,
  done,
  action,
  children,
}: {
  title: string
  done: boolean
  action: ReactNode
  children: ReactNode
}) {
  return (
    <Group component="li" justify="space-between" gap="xs">
      <div style={{ flex: '1 1 260px' }}>
        <Text size="sm" fw={600}>
          {title}
        </Text>
        {!done && (
          <Text size="sm" c="dimmed">
            {children}
          </Text>
        )}
      </div>
      {done ? <StatusBadge state="up" word="done" /> : action}
    </Group>
  )
}

const link = (to: string, label: string) => (
  <Button size="compact-sm" variant="default" component={Link} to={to}>
    {label}
  </Button>
)

/** Lists what a new cluster still needs. */
export function Checklist() {
  const [hidden, setHidden] = useState(false)
  const services = useQuery(get('/services')).data?.body.items
  const zones = useQuery(get('/zones')).data?.body.items.map((z) => z.name) ?? []
  const hostname = services?.[0]?.name ?? services?.[0]?.names?.[0] ?? ''
  const [zone = ''] = zones.filter((z) => inside(hostname, z)).sort((a, b) => b.length - a.length)
  const delegation = useQuery({
    ...get('/zones/{zone}/delegation', { params: { path: { zone }, query: {} } }),
    enabled: !!zone && !hidden,
    retry: false,
    staleTime: 60_000,
    meta: seldom,
  }).data?.body

  const empty = services?.length === 0
  const delegated = delegation?.state === 'ok'
  const notifies = !!useQuery(get('/notifications')).data?.body.items.length
  const query = { kind: 'drill', measured: true, brief: true, limit: 20 } as const
  const drilled = !!useQuery(get('/reports', { params: { query } })).data?.body.items.some(
    (r) => r.result === 'done' && !r.practice,
  )
  const finished = !empty && (hidden || (delegated && notifies && drilled))
  useEffect(() => setSettingUp(!finished), [finished])
  if (!services || finished) return null

  const hide = (
    <Button size="compact-xs" variant="subtle" onClick={() => setHidden(true)}>
      Hide this list
    </Button>
  )
  return (
    <Panel title="Still to do" actions={!empty && hide}>
      <Stack component="ol" gap="sm" m={0} p={0}>
        <Step
          title="1. Create your first service"
          done={!empty}
          action={<EditLink to="/new/service">New service</EditLink>}
        >
          Enter a hostname, a URL to check and your servers. Meridian sends clients to those that are up.
        </Step>
        <Step
          title={`2. Delegate ${zone || 'its zone'}`}
          done={delegated}
          action={zone && link(`/zones/${zone}/delegation`, 'Show the records')}
        >
          Add a few records at your DNS provider, so that resolvers ask your nodes.
          {delegation?.state === 'unknown' && ' This node could not check whether you have.'}
        </Step>
        <Step title="3. Add a receiver" done={notifies} action={link('/notifications', 'Set up notifications')}>
          Get a page or a message when a server or a region fails.
        </Step>
        <Step title="4. Run a first drill" done={drilled} action={!empty && link('/regions', 'Pick a region')}>
          Choose Simulate outage on a region, and see how fast new connections move.
        </Step>
      </Stack>
    </Panel>
  )
}
