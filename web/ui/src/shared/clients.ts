import { read } from '../api/client'
import { countryName } from './Effect'
import { alpha2 } from './map/iso'
import { hostIn, visible } from './pasted'

/** Text for comparing: lower case, without accents. */
export const fold = (text: string): string =>
  visible(text).normalize('NFD').replace(/\p{M}/gu, '').replace(/\s+/g, ' ').toLowerCase()

const aliases: Record<string, string[]> = {
  US: ['USA'],
  GB: ['UK', 'Great Britain'],
  TR: ['Turkey'],
  CZ: ['Czech Republic'],
  AE: ['UAE'],
  CI: ['Ivory Coast'],
  HK: ['Hong Kong'],
}

/** Every country, with the folded names and codes it can be typed as. */
export const countries = [...new Set(Object.values(alpha2))]
  .map((code) => ({ code, name: countryName(code) }))
  .map((c) => ({ ...c, keys: [c.name, c.code, ...(aliases[c.code] ?? [])].map(fold) }))
  .sort((a, b) => (a.keys[0]! < b.keys[0]! ? -1 : 1))

const codes = new Map(countries.flatMap((c) => c.keys.map((key) => [key, c.code] as const)))

/** Countries that have a word starting with the text. */
export function findCountries(text: string): typeof countries {
  const start = ` ${fold(text)}`
  return countries.filter((c) => c.keys.some((key) => ` ${key}`.includes(start)))
}

/** Whether a text is worth a city search. That search ignores symbols, so it would find "Sector 1" for "#1". */
export const mayBeCity = (text: string): boolean => /^['‘’]?\p{L}[^<>[\]:]+$/u.test(visible(text))

/** A client in the country of the browser's language, to start with. */
export function homeClient(): string {
  const code = /-([A-Z]{2})\b/.exec(navigator.language)?.[1]
  return `country/${countries.some((c) => c.code === code) ? code : 'US'}`
}

/** Reads a country, "City, Country", an AS number, an address or a prefix as /explain takes it. */
export function readClient(text: string): string | undefined {
  const t = visible(text)
  const country = codes.get(fold(t))
  if (country) return `country/${country}`
  const as = /^(?:asn?\s*)?(\d+)$/i.exec(t)
  if (as) return `asn/${as[1]}`
  const comma = t.lastIndexOf(',')
  const within = comma > 0 && codes.get(fold(t.slice(comma + 1)))
  if (within) return `city/${within}/${t.slice(0, comma).trim()}`
  if (/^(country|asn|city)\//i.test(t)) return t
  const address = hostIn(t)
  return /^(\d+\.|[\da-f]*:)/i.test(address) ? address : undefined
}

/** A client as people write it. */
export function clientText(client: string): string {
  if (client.startsWith('country/')) return countryName(client.slice(8).toUpperCase())
  const city = /^city\/(?:([A-Z]{2})\/)?(.*)$/.exec(client)
  if (city) return city[1] ? `${city[2]}, ${countryName(city[1])}` : city[2]!
  return client.replace(/^asn\//, 'AS')
}

/** The client for a click on the map: the nearest city in the clicked country, or else the country. At sea, the nearest city. */
export async function clientAt(country: string, [lat, lon]: [number, number]): Promise<string | undefined> {
  const near = `${lat.toFixed(2)},${lon.toFixed(2)}`
  const cities = await read('/geo/cities', { params: { query: { near, limit: 20 } } }).then(
    (got) => got.body.items,
    () => [],
  )
  return country ? (cities.find((c) => c.country === country)?.client ?? `country/${country}`) : cities[0]?.client
}
