import type { Schemas } from '../../api/client'
import type { Arc, Marker, Shade } from '../../shared/map'
import type { State } from '../../shared/Status'

type Server = Pick<Schemas['IncidentServer'], 'region' | 'condition'>
type Point = Pick<Schemas['RegionPoint'], 'region' | 'lat' | 'lon'>

const mostArcs = 12 // more would hide the countries

/** Returns the worst state of a region's servers. Clients may have left one whose servers the record does not name. */
function worstState(region: string, left: boolean, servers: readonly Server[]): State {
  const failed = servers.filter((s) => s.region === region)
  if (failed.length === 0) return left ? 'unknown' : 'up'
  return failed.some((s) => s.condition === 'down') ? 'down' : 'degraded'
}

/**
 * Returns what the map shows of an incident's moves. A country has the colour of the first that names it, or else of
 * the first that names none.
 */
export function drawMoves(
  moves: readonly Schemas['IncidentMove'][],
  servers: readonly Server[],
  points: readonly Point[],
  color: (place: string) => string,
) {
  const shades = new Map<string, Shade>()
  for (const { from, to, countries = [] } of moves) {
    for (const country of countries) {
      const title = `from ${from} to ${to}`
      const first = shades.get(country)
      if (first) first.title += `\n${title}`
      else shades.set(country, { fill: color(to), title })
    }
  }

  const everywhere = moves.find((m) => !m.countries?.length)
  const rest = everywhere && { fill: color(everywhere.to), title: `from ${everywhere.from} to ${everywhere.to}` }

  const left = new Set(moves.map((m) => m.from))
  const reached = new Set(moves.map((m) => m.to))
  const markers = points
    .filter((p) => left.has(p.region) || reached.has(p.region))
    .map(({ region, lat, lon }): Marker => ({
      id: region,
      lat,
      lon,
      label: region,
      title: `${region}\n${left.has(region) ? 'Clients left it' : 'Clients went to it'}`,
      state: worstState(region, left.has(region), servers),
      color: reached.has(region) ? color(region) : undefined,
    }))

  const places = new Map(points.map((p): [string, Arc['from']] => [p.region, [p.lat, p.lon]]))
  const arcs = moves.flatMap((move): Arc[] => {
    const from = places.get(move.from)
    const to = places.get(move.to)
    return from && to ? [{ id: `${move.from}>${move.to}`, from, to, color: 'var(--m-arc)' }] : []
  })

  const distinct = [...new Map(arcs.map((arc) => [arc.id, arc])).values()]
  return { shade: (country: string) => shades.get(country) ?? rest, markers, arcs: distinct.slice(0, mostArcs) }
}
