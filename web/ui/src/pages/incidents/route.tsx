import { createRoute, lazyRouteComponent } from '@tanstack/react-router'

import { appRoute } from '../../app/routes'

const index = createRoute({
  getParentRoute: () => appRoute,
  path: '/incidents',
  validateSearch: (s: Record<string, unknown>): { q?: string } => ({
    q: typeof s.q === 'string' && s.q ? s.q : undefined,
  }),
  component: lazyRouteComponent(() => import('./Incidents')),
})

const report = createRoute({
  getParentRoute: () => appRoute,
  path: '/incidents/$id',
  component: lazyRouteComponent(() => import('../drills/Report')),
})

export const routes = [index, report] as const
