import { createRoute, lazyRouteComponent } from '@tanstack/react-router'

import { appRoute } from '../../app/routes'
import { type Browse, type Tab, tabs } from './search'

const text = (v: unknown) => (typeof v === 'string' && v ? v : typeof v === 'number' ? String(v) : undefined)

const index = createRoute({
  getParentRoute: () => appRoute, path: '/zones', validateSearch: (s: Record<string, unknown>): { q?: string; tab?: Tab } => ({ q: text(s.q), tab: tabs.find((t) => t === s.tab) }),
  component: lazyRouteComponent(() => import('./Zones')),
})
const zone = createRoute({
  getParentRoute: () => appRoute, path: '/zones/$zone', validateSearch: (s: Record<string, unknown>): Browse => ({ name: text(s.name), type: text(s.type), after: text(s.after) }),
  component: lazyRouteComponent(() => import('./Zone')),
})
const delegation = createRoute({
  getParentRoute: () => appRoute, path: '/zones/$zone/delegation', validateSearch: (s: Record<string, unknown>): { resolver?: string } => ({ resolver: text(s.resolver) }),
  component: lazyRouteComponent(() => import('./Delegation')),
})
const dnssec = createRoute({ getParentRoute: () => appRoute, path: '/zones/$zone/dnssec', component: lazyRouteComponent(() => import('./Dnssec')) })

export const routes = [index, zone, delegation, dnssec] as const
