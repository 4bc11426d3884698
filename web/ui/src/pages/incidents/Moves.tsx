import { Stack, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'

import type { Schemas } from '../../api/client'
import { get } from '../../api/queries'
import { countryName } from '../../shared/Effect'
import { WorldMap } from '../../shared/map'
import { useRegionColors } from '../../shared/map/colors'
import { Panel } from '../../shared/Panel'
import { Folded } from './Folded'
import { drawMoves } from './map'

type Move = Schemas['IncidentMove']

/** Who moved in an incident, on the map and in words. The API puts the largest group first. */
export function Moves({ moves, servers }: { moves: readonly Move[]; servers: readonly Schemas['IncidentServer'][] }) {
  const points = useQuery(get('/geo/points')).data?.body.items ?? []
  const regions = useQuery(get('/regions')).data?.body.items ?? []

  // A destination may be a pool, or a region that was deleted since.
  const destinations = [...new Set(moves.map((m) => m.to))]
  const color = useRegionColors([...new Set([...regions.map((r) => r.name), ...destinations])], destinations)
  const map = drawMoves(moves, servers, points, color)
  const drawn = map.arcs.length > 0 || moves.some((m) => m.countries?.length)

  return (
    <Panel title="Who moved">
      <Stack gap="xs">
        {drawn && <WorldMap label="The clients that moved, in the colour of where they went" {...map} />}
        <Folded of={moves} most={5} noun="groups">
          {(shown) => (
            <Stack component="ol" gap="xs" className="plainlist" aria-label="Who moved">
              {shown.map((move, i) => (
                <Clients key={i} move={move} color={drawn ? color(move.to) : undefined} />
              ))}
            </Stack>
          )}
        </Folded>
      </Stack>
    </Panel>
  )
}

function Clients({ move, color }: { move: Move; color?: string }) {
  const { from, to, countries = [], services = [], serviceCount } = move
  return (
    <li className="anywhere">
      <Text size="sm">
        {color && <i className="swatch" style={{ background: color, marginRight: 6 }} />}
        <b>
          From {from} to {to}
        </b>
        {services.length > 0 && ': clients of '}
        <Folded of={services} total={serviceCount} most={3} noun="services">
          {(shown) => shown.join(', ')}
        </Folded>
      </Text>
      <Text size="sm" c="dimmed">
        {countries.length === 0 && 'Wherever they are'}
        <Folded of={countries} most={5} noun="countries">
          {(shown) => shown.map(countryName).join(', ')}
        </Folded>
      </Text>
    </li>
  )
}
