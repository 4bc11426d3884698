import { createRoute, lazyRouteComponent } from '@tanstack/react-router'

import { clusterQuery } from '../../api/guard'
import { openWindows, runningDrills } from '../../api/lists'
import { get } from '../../api/queries'
import { ready } from '../../app/ready'
import { appRoute } from '../../app/routes'
import { answersQuery, latestQuery } from './ask'
import { paths } from './reads'

const text = (v: unknown) => (typeof v === 'string' && v ? v : undefined)

const index = createRoute({
  getParentRoute: () => appRoute,
  path: '/',
  validateSearch: (s: Record<string, unknown>): { q?: string; drain?: string; lift?: string } => ({ q: text(s.q), drain: text(s.drain), lift: text(s.lift) }),
  loader: ready(clusterQuery, ...paths.map((p) => get(p)), answersQuery(), runningDrills, openWindows, latestQuery),
  component: lazyRouteComponent(() => import('./Overview')),
})

const control = createRoute({ getParentRoute: () => appRoute, path: '/controls/$id', component: lazyRouteComponent(() => import('./ControlPage')) })

export const routes = [index, control] as const
