import { type Query, queryOptions, useMutation, useQueryClient } from '@tanstack/react-query'
import type { PathsWithMethod } from 'openapi-typescript-helpers'

import { type Got, type Init, read } from './client'
import { vitalPaths } from './freshness'
import { hedged } from './hedge'
import { kinds } from './kinds.gen'
import { problemOf } from './problem'
import { refreshAll } from './refresh'
import type { paths } from './schema.gen'

type Readable = PathsWithMethod<paths, 'get'>

const configuration = new Set<string>(['/config', ...kinds.map((kind) => kind.path)])
const revisions = new Map<string, string | undefined>() // of those, as last read

const ofStateAlone = new Set<unknown>([
  ...configuration,
  ...['/answers', '/pool-health', '/servers', '/safety', '/geo/points'],
  ...['/zones', '/revisions', '/audit', '/session', '/users'],
])

/** Whether the expiry of cached answers can matter to a query. It changes no state, so the large reads are spared. */
export const mayShowWindows = (query: Query) => !ofStateAlone.has(query.queryKey[0])

/** Makes the next reads unconditional. A cluster that has been recovered may use a revision again. */
export const forgetRevisions = () => revisions.clear()

/** Reads the configuration or one of its lists, which can be large. The node sends nothing if `held` is current. */
async function readIfChanged<T>(path: string, held: Got<T> | undefined, send: (headers: object) => Promise<Got<T>>): Promise<Got<T>> {
  const etag = held?.etag === revisions.get(path) ? held?.etag : undefined
  try {
    const got = await send(etag ? { 'If-None-Match': etag } : {})
    revisions.set(path, got.etag)
    return got
  } catch (error) {
    if (held && problemOf(error).status === 304) return held
    throw error
  }
}

/**
 * The query of a path: `useQuery(get('/services/{name}', {params: {path: {name}}}))`. Its key is the path as the
 * contract has it, then its parameters. It is read again whenever the node has changed (see refresh.ts).
 */
export function get<P extends Readable>(path: P, init?: Init<P, 'get'>) {
  return queryOptions({
    queryKey: [path as string, (init as { params?: unknown } | undefined)?.params ?? {}] as const,
    queryFn: ({ client, queryKey, signal }) => {
      if (vitalPaths.has(path)) return hedged((own) => read(path, init, own), signal)
      if (!configuration.has(path) || init) return read(path, init, signal)

      const send = (headers: object) => read(path, { headers } as Init<P, 'get'>, signal)
      return readIfChanged(path, client.getQueryData<Awaited<ReturnType<typeof send>>>(queryKey), send)
    },
  })
}

/** A mutation after which the page is read again, whether it went well or was refused as stale. */
export function useWrite<V, R>(make: (v: V) => Promise<R>) {
  const qc = useQueryClient()
  return useMutation({ mutationFn: make, retry: false, onSettled: () => void refreshAll(qc) })
}
