import { createRoute, lazyRouteComponent } from '@tanstack/react-router'

import { appRoute } from '../../app/routes'

export const routes = [
  createRoute({
    getParentRoute: () => appRoute,
    path: '/controls',
    component: lazyRouteComponent(() => import('./Controls')),
  }),
] as const
