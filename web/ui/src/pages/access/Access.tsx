import { Button, Skeleton, Tabs } from '@mantine/core'
import { getRouteApi } from '@tanstack/react-router'
import { Suspense, lazy } from 'react'

import { useSession } from '../../api/guard'
import { Actor } from '../../shared/Actor'
import { Page } from '../../shared/Page'
import { Time } from '../../shared/Time'
import type { Tab } from './search'

const route = getRouteApi('/app/access')

const parts: Record<Tab, { label: string; of: React.LazyExoticComponent<React.ComponentType> }> = {
  users: { label: 'Users', of: lazy(() => import('./Users')) },
  tokens: { label: 'Tokens', of: lazy(() => import('./Tokens')) },
  roles: { label: 'Roles', of: lazy(() => import('./Roles')) },
  'sign-on': { label: 'Single sign-on', of: lazy(() => import('./SignOn')) },
  geo: { label: 'Geographic data', of: lazy(() => import('./Geo')) },
}

export default function Access() {
  const { tab = 'users' } = route.useSearch()
  const navigate = route.useNavigate()
  const me = useSession().data?.body
  const Part = parts[tab].of
  return (
    <Page title="Access" lead={me && <>Logged in as <b><Actor id={me.actor} name={me.actorName} /></b> with the {me.role} role{me.scopes?.length ? `, limited to ${me.scopes.join(', ')}` : ''}{me.expiresAt && <>. Your session expires <Time at={me.expiresAt} /></>}.</>}
      actions={<Button component="a" href="/api/v1/docs" target="_blank" rel="noreferrer" size="compact-sm" variant="default">API reference</Button>}>
      <Tabs value={tab} onChange={(t) => void navigate({ search: { tab: t as Tab } })} keepMounted={false}>
        <Tabs.List mb="md" className="tabs">
          {(Object.keys(parts) as Tab[]).map((t) => <Tabs.Tab key={t} value={t} className="tab">{parts[t].label}</Tabs.Tab>)}
        </Tabs.List>
        <Tabs.Panel value={tab}><Suspense fallback={<Skeleton height={160} />}><Part /></Suspense></Tabs.Panel>
      </Tabs>
    </Page>
  )
}
