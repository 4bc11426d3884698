import { get } from '../../api/queries'

/** The answers of the world over all services, or of one. */
export const answersQuery = (service?: string, inside?: true) => get('/answers', { params: { query: service ? { service, inside } : {} } })

export const statusQuery = { ...get('/status'), refetchInterval: 5_000 } as const

export const latestQuery = get('/revisions', { params: { query: { limit: 40 } } })
