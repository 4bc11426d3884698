import { useQuery } from '@tanstack/react-query'

import { get } from '../api/queries'
import { seldom } from '../api/refresh'
import { Go } from '../shared/Go'

// Any address does: the answer names the data that it comes from.
const asked = { params: { query: { address: '192.0.2.1' } } }
export const geoSourcesQuery = { ...get('/geo/lookup', asked), staleTime: 600_000, meta: seldom }

/**
 * The credit that a geolocation database's license requires wherever its results are shown, which previews and dialogs
 * do on any page. For the other data, CC BY accepts a link to the credits.
 */
export function Footer() {
  const geo = useQuery(geoSourcesQuery).data?.body
  const databases = [geo?.database, geo?.asnDatabase].flatMap((d) => (d?.attribution ? d : []))
  const credits = new Map(databases.map((d) => [d.attribution, d.link]))

  return (
    <footer className="footer">
      {[...credits].map(([text, link]) => (
        <a key={text} href={link || undefined} target="_blank" rel="noreferrer">
          {text}
        </a>
      ))}
      <Go to="/access" search={{ tab: 'geo' }} size="xs">
        Data credits
      </Go>
      <a href={import.meta.env.LICENSES}>Licenses</a>
    </footer>
  )
}
