import { useQuery } from '@tanstack/react-query'
import { Navigate } from '@tanstack/react-router'

import { get } from '../../api/queries'
import { Loaded, Page } from '../../shared/Page'

const margin = 15_000 // milliseconds by which the history may date a failure later than its page

/** Follows the link in a page, whose ID is the time of its problem. Without an incident, it shows the service. */
export function Paged({ id, service }: { id: string; service: string }) {
  const at = Date.parse(id.replace(/^i(\d{4})(\d\d)(\d\d)-(\d\d)(\d\d)(\d\d)$/, '$1-$2-$3T$4:$5:$6Z')) || 0
  const query = { service, since: new Date(at).toISOString(), until: new Date(at + margin).toISOString() }
  const ofService = useQuery({ ...get('/incidents', { params: { query } }), retry: false })
  const withID = useQuery({ ...get('/incidents/{id}', { params: { path: { id } } }), retry: false })

  if (ofService.isPending || withID.isPending) {
    return (
      <Page title="Incident">
        <Loaded of={ofService} lines={8}>
          {() => null}
        </Loaded>
      </Page>
    )
  }

  const found = withID.data?.body ?? ofService.data?.body.items[0] // the service may still be in an older incident
  if (!found) return <Navigate to="/services/$name" params={{ name: service }} replace />
  return <Navigate to="/incidents/$id" params={{ id: found.id }} replace />
}
