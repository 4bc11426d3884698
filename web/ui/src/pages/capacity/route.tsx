import { createRoute, lazyRouteComponent } from '@tanstack/react-router'

import { appRoute } from '../../app/routes'
import { validateSearch } from './search'

const index = createRoute({
  getParentRoute: () => appRoute,
  path: '/capacity',
  validateSearch,
  component: lazyRouteComponent(() => import('./Capacity')),
})

export const routes = [index] as const
