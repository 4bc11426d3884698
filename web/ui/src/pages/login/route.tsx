import { createRoute, lazyRouteComponent } from '@tanstack/react-router'

import { rootRoute } from '../../app/routes'
import { localPath } from './next'

const index = createRoute({
  getParentRoute: () => rootRoute,
  path: '/login',
  validateSearch: (s: Record<string, unknown>): { next?: string; error?: string } => ({
    next: localPath(s.next),
    error: typeof s.error === 'string' ? s.error : undefined,
  }),
  component: lazyRouteComponent(() => import('./Login')),
})

export const routes = [index] as const
