import { createRoute, lazyRouteComponent } from '@tanstack/react-router'

import { appRoute } from '../../app/routes'

export const routes = [
  createRoute({
    getParentRoute: () => appRoute,
    path: '/safety-rules',
    component: lazyRouteComponent(() => import('./SafetyRules')),
  }),
] as const
