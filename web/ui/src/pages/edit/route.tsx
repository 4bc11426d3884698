import { createRoute, lazyRouteComponent } from '@tanstack/react-router'

import { appRoute } from '../../app/routes'

const text = (v: unknown) => (typeof v === 'string' || typeof v === 'number' ? String(v) || undefined : undefined)
const getParentRoute = () => appRoute
const lists = () => import('./Lists')
const list = { getParentRoute, validateSearch: (s: Record<string, unknown>): { q?: string } => ({ q: text(s.q) }) }
const form = {
  getParentRoute,
  validateSearch: (s: Record<string, unknown>): { pool?: string; endpoint?: string; service?: string } => ({
    pool: text(s.pool),
    endpoint: text(s.endpoint),
    service: text(s.service),
  }),
}
const editPage = () => import('./EditPage')

export const routes = [
  createRoute({ ...list, path: '/pools', component: lazyRouteComponent(lists, 'Pools') }),
  createRoute({ ...list, path: '/monitors', component: lazyRouteComponent(lists, 'Monitors') }),
  createRoute({ ...list, path: '/regions', component: lazyRouteComponent(lists, 'Regions') }),
  createRoute({ ...list, path: '/templates', component: lazyRouteComponent(lists, 'Templates') }),
  createRoute({ ...form, path: '/new/$kind', component: lazyRouteComponent(editPage) }),
  createRoute({ ...form, path: '/edit/$kind/$name', component: lazyRouteComponent(editPage) }),
] as const
