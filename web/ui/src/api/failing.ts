import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'

import type { State } from '../shared/Status'
import type { Schemas } from './client'
import { get } from './queries'

export type Failing = Schemas['FailingService']

export const statsQuery = { ...get('/stats'), refetchInterval: 5_000 } as const

/** The state of a service that has no available endpoint for some of its clients. */
export const failingState = (f: Failing): State => (f.serves === 'drained' ? 'drained' : 'down')

/** The states of such services by name. Only the node can tell them, because they depend on steering and controls as well as health. */
export function useFailingStates(): Map<string, State> {
  const failing = useQuery({ ...statsQuery, select: ({ body }) => body.services.failing }).data
  return useMemo(() => new Map(failing?.map((f) => [f.service, failingState(f)])), [failing])
}
