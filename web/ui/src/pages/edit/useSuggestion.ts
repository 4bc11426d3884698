import { useDebouncedValue } from '@mantine/hooks'
import { useQuery } from '@tanstack/react-query'

import { type Schemas, write } from '../../api/client'
import { problemOf } from '../../api/problem'
import { seldom } from '../../api/refresh'
import { type Issue, type NewZone, forField, zoneChoices, zoneFor } from './model/changes'
import { type Outline, isFilled, usedServers } from './model/outline'
import type { Work } from './useWork'

type Request = { service: Outline } | { zone: string }

interface Suggestion {
  service?: Schemas['ServiceSuggestion']
  zone?: NewZone
  issues: Issue[]
  transient?: boolean // the node could not answer
}

function requestFor({ doc, outline, zoneName }: Work, zones: string[], replaceRecords?: true): Request | undefined {
  if (!outline) {
    const zone = zoneFor(doc, zones, zoneName)
    return zone ? { zone } : undefined
  }

  const zone = zoneChoices(outline.name.trim(), zones).find((z) => z === zoneName)
  const service = {
    ...outline,
    status: outline.status || undefined,
    servers: usedServers(outline),
    zone,
    replaceRecords,
  }
  return isFilled(service) ? { service } : undefined
}

async function send(request: Request, signal: AbortSignal): Promise<Suggestion> {
  try {
    if ('zone' in request) {
      const { body } = await write('post', '/suggestions/zone', { body: { name: request.zone }, signal })
      return { zone: body, issues: [] }
    }

    const { body } = await write('post', '/suggestions/service', { body: request.service, signal })
    return { service: body, zone: body.zone, issues: [] }
  } catch (error) {
    const { problems, detail, status } = problemOf(error)
    const list = problems?.length ? problems : [{ message: detail }]
    return {
      transient: status === 0 || status === 429 || status >= 500,
      issues: list.map(({ pointer = '', message, code }) => ({ pointer, message: forField(message, code), code })),
    }
  }
}

/**
 * Has the node build what a new service needs: everything for the short form, and any new zone for the full one.
 * While `pending` is set, the result describes earlier input.
 */
export function useSuggestion(
  work: Work | undefined,
  zones: string[],
  replaceRecords: true | undefined,
  enabled: boolean,
): Suggestion & { pending: boolean } {
  const request = work && requestFor(work, zones, replaceRecords)
  const now = request ? JSON.stringify(request) : ''
  const [asked] = useDebouncedValue(now, 400)
  const { data, isPlaceholderData } = useQuery<Suggestion>({
    queryKey: ['/config', 'suggestion', asked],
    enabled: enabled && asked !== '',
    gcTime: 0,
    meta: seldom,
    refetchInterval: (query) => (query.state.data?.transient ? 3000 : false),
    placeholderData: (old) => old,
    queryFn: ({ signal }) => send(JSON.parse(asked) as Request, signal),
  })
  if (!request) return { issues: [], pending: false }

  return {
    service: work.outline && data?.service,
    zone: data?.zone,
    issues: data?.issues ?? [],
    pending: asked !== now || isPlaceholderData || !data,
  }
}
