import { createRoute, lazyRouteComponent } from '@tanstack/react-router'

import { appRoute } from '../../app/routes'

type Search = { q?: string; service?: string; country?: string; from?: string; to?: string }

const text = (v: unknown) => (typeof v === 'string' && v ? v : undefined)

const index = createRoute({
  getParentRoute: () => appRoute,
  path: '/incidents',
  validateSearch: (s: Record<string, unknown>): Search => ({
    q: text(s.q),
    service: text(s.service)?.trim(),
    country: text(s.country)?.trim(),
    from: text(s.from),
    to: text(s.to),
  }),
  component: lazyRouteComponent(() => import('./Incidents')),
})

const report = createRoute({
  getParentRoute: () => appRoute,
  path: '/incidents/$id',
  validateSearch: (s: Record<string, unknown>): Pick<Search, 'service'> => ({ service: text(s.service) }),
  component: lazyRouteComponent(() => import('./Incident')),
})

export const routes = [index, report] as const
