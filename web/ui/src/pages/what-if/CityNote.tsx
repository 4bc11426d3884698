import { Alert } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'

import type { Explained } from '../../api/explain'
import { get } from '../../api/queries'
import { geoSourcesQuery } from '../../app/Footer'
import { countryName } from '../../shared/Effect'

/** The countries that the built-in data can divide into states or provinces. */
const subdivided = ['AU', 'BR', 'CA', 'CN', 'IN', 'RU', 'US']

const served = (x: Pick<Explained, 'distribution'>) =>
  [...new Set(x.distribution.flatMap((d) => d.answers))].sort().join(', ')

/** Warns when real clients in a city get a different answer, because the node locates addresses by country only. */
export function CityNote({ x, assume }: { x: Explained; assume: string[] }) {
  const country = x.place?.country ?? ''
  const database = useQuery(geoSourcesQuery).data?.body.database
  const coarse = database?.kind === 'country' && !(database.subdivisions && subdivided.includes(country))
  const query = { name: x.name, type: x.type, client: `country/${country}`, assume }
  const real = useQuery({ ...get('/explain', { params: { query } }), enabled: coarse && !!country }).data?.body
  if (!coarse || !real || served(real) === served(x)) return null
  return (
    <Alert color="yellow" variant="light" p="xs" mt="sm" role="note">
      This node’s geolocation database knows only the country here, so real clients in {x.place?.city} get the answer
      for {countryName(country)}: <b className="mono">{served(real) || 'no records'}</b>. To route clients by city, load
      a geolocation database that has cities.
    </Alert>
  )
}
