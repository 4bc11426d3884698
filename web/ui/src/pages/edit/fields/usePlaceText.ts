import { useQuery } from '@tanstack/react-query'

import { get } from '../../../api/queries'
import { countryName } from '../../../shared/Effect'
import { placeText } from '../model/cities'
import { objectOf } from '../model/json'

/** A place for people. A city is stored as its coordinates, so this asks the node which city has exactly those. */
export function usePlaceText(place: unknown): string {
  const { lat, lon } = objectOf(place)
  const enabled = typeof lat === 'number' && typeof lon === 'number' && Math.abs(lat) <= 90 && Math.abs(lon) <= 180
  const near = enabled ? `${lat},${lon}` : ''
  const city = useQuery({
    ...get('/geo/cities', { params: { query: { near, limit: 1 } } }),
    enabled,
    staleTime: 'static' as const,
  }).data?.body.items[0]
  return city && city.lat === lat && city.lon === lon ? `${city.name}, ${countryName(city.country)}` : placeText(place)
}
