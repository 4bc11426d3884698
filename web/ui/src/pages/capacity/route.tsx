import { createRoute, lazyRouteComponent } from '@tanstack/react-router'

import { appRoute } from '../../app/routes'

export interface CapacitySearch {
  lose?: string
  at?: 'peak'
  assume?: string[]
  draft?: string
}

const text = (value: unknown) => (typeof value === 'string' && value ? value : undefined)

function validateSearch(search: Record<string, unknown>): CapacitySearch {
  const assume = [search.assume].flat().flatMap((value) => text(value) ?? [])
  return {
    lose: text(search.lose),
    at: search.at === 'peak' ? 'peak' : undefined,
    assume: assume.length > 0 ? assume : undefined,
    draft: text(search.draft),
  }
}

const index = createRoute({
  getParentRoute: () => appRoute,
  path: '/capacity',
  validateSearch,
  component: lazyRouteComponent(() => import('./Capacity')),
})

export const routes = [index] as const
