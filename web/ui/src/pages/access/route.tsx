import { createRoute, lazyRouteComponent, redirect } from '@tanstack/react-router'

import { appRoute } from '../../app/routes'
import { type Tab, tabs } from './search'

const text = (v: unknown) => (typeof v === 'string' && v ? v : undefined)

const index = createRoute({
  getParentRoute: () => appRoute,
  path: '/access',
  validateSearch: (s: Record<string, unknown>): { tab?: Tab; q?: string; address?: string } => ({
    tab: tabs.find((t) => t === s.tab), q: text(s.q), address: text(s.address),
  }),
  beforeLoad: ({ location }) => {
    // Notifications used to be a tab of this page.
    if (new URLSearchParams(location.searchStr).get('tab') === 'notifications') throw redirect({ to: '/notifications', replace: true })
  },
  component: lazyRouteComponent(() => import('./Access')),
})

const notifications = createRoute({ getParentRoute: () => appRoute, path: '/notifications', component: lazyRouteComponent(() => import('./Notifications')) })

const commandLine = createRoute({ getParentRoute: () => appRoute, path: '/cli', component: lazyRouteComponent(() => import('./CommandLine')) })

export const routes = [index, notifications, commandLine] as const
