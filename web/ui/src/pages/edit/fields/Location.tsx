import { useDebouncedState } from '@mantine/hooks'
import { useQuery } from '@tanstack/react-query'

import { get } from '../../../api/queries'
import { countryName } from '../../../shared/Effect'
import { cities, cloudRegions, placeText } from '../model/cities'
import type { Json } from '../model/json'
import { type Common, Picker, matching } from './inputs'
import { usePlaceText } from './usePlaceText'

/** Suggests common data centre locations, and other cities that the node knows for the text passed to `search`. */
export function usePlaces(): {
  places: { name: string; label: string; place: Json }[]
  search: (typed: string) => void
} {
  const [q, search] = useDebouncedState('', 120)
  const found = useQuery({
    ...get('/geo/cities', { params: { query: { q, limit: 5 } } }),
    enabled: q.length > 2,
    placeholderData: (old) => old,
  })
  const places = [
    ...cities.map(({ name, iata }) => ({ name, label: `${name} (${iata})`, place: { iata } })),
    ...(found.data?.body.items ?? []).map(({ name, country, lat, lon }) => ({
      name,
      label: `${name}, ${countryName(country)}`,
      place: { lat, lon },
    })),
  ]
  return { places, search }
}

/** Reads coordinates, a cloud region or an airport code. */
export function typedPlace(text: string): { note: string; place: Json }[] {
  const [, lat, lon] =
    /^(-?\d+(?:\.\d+)?)[\s,]+(-?\d+(?:\.\d+)?)$/.exec(text) ?? /^(-?\d+[.,]\d+)[\s,;]+(-?\d+[.,]\d+)$/.exec(text) ?? []
  if (lat && lon)
    return [{ note: 'coordinates', place: { lat: Number(lat.replace(',', '.')), lon: Number(lon.replace(',', '.')) } }]
  if (text.includes('/')) return [{ note: 'cloud region', place: { cloud: text } }]
  return text ? [{ note: 'airport code', place: { iata: text.length === 3 ? text.toUpperCase() : text } }] : []
}

/** One input for every form of a place. */
export function Location({ value, set, ...common }: Common & { value: unknown; set: (place?: Json) => void }) {
  const { places, search } = usePlaces()
  const text = usePlaceText(value)
  const offers = (typed: string) => {
    const known = [
      ...matching(
        places.map(({ label, place }) => ({ label, pick: () => set(place) })),
        typed,
      ),
      ...cloudRegions(typed).map(({ cloud }) => ({
        label: placeText({ cloud }),
        note: 'cloud region',
        pick: () => set({ cloud }),
      })),
    ]
    const literal = typedPlace(typed).map(({ note, place }) => ({
      label: placeText(place),
      note,
      pick: () => set(place),
    }))
    if (/^[A-Z]{3}$/.test(typed) || known.length === 0) return literal
    return typed.length === 3 ? [...known, ...literal] : known
  }
  return <Picker {...common} value={text} offers={offers} search={search} clear={() => set()} />
}
