import { Stack, Table, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'

import type { Schemas } from '../../api/client'
import { get } from '../../api/queries'
import { countryName } from '../../shared/Effect'
import { loadText } from '../../shared/number'
import { type Arc, type Marker, WorldMap } from '../../shared/map'
import { useRegionColors } from '../../shared/map/colors'
import { count } from '../../shared/number'
import { percent } from '../../shared/Share'

/** Describes an added distance, which may be negative. */
export function distanceText(km: number | undefined): string {
  return km === undefined ? 'unknown' : `${count(Math.round(Math.abs(km)))} km ${km < 0 ? 'nearer' : 'farther'}`
}

/** Shows who moves where, on the map and as a table. */
export function Moves({ moves }: { moves: Schemas['ForecastMove'][] }) {
  const points = useQuery(get('/geo/points')).data?.body.items ?? []
  const color = useRegionColors(points.map((p) => p.region))
  const shade = (country: string) => {
    const move = moves.find((m) => m.country === country)
    return (
      move && {
        fill: color(move.to),
        title: `${percent(move.share)} of all clients move from ${move.from} to ${move.to}.`,
      }
    )
  }
  const markers = points.flatMap((p): Marker[] => {
    const gains = moves.some((m) => m.to === p.region)
    if (!gains && !moves.some((m) => m.from === p.region)) return []
    return [
      {
        id: p.region,
        lat: p.lat,
        lon: p.lon,
        state: gains ? 'up' : 'down',
        label: p.region,
        title: p.region,
        color: color(p.region),
      },
    ]
  })
  const arcs = markers.flatMap((from) =>
    markers
      .filter((to) => moves.some((m) => m.from === from.id && m.to === to.id))
      .map((to): Arc => ({
        id: `${from.id} ${to.id}`,
        from: [from.lat, from.lon],
        to: [to.lat, to.lon],
        color: color(to.id),
      })),
  )
  if (moves.length === 0) return <Text size="sm">No clients move to another region.</Text>
  return (
    <Stack gap="sm">
      <Text size="sm" c="dimmed">
        This is a forecast. A red cross marks a supposed outage, not a real one.
      </Text>
      <WorldMap
        label="World map: the region that each country's clients move to. The table lists the largest moves."
        shade={shade}
        markers={markers}
        arcs={arcs}
      />
      <Table verticalSpacing={3} fz="sm" className="num moves">
        <Table.Thead>
          <Table.Tr>
            <Table.Th>Clients in</Table.Th>
            <Table.Th>Move to</Table.Th>
            <Table.Th>Of all clients</Table.Th>
            <Table.Th>Load</Table.Th>
            <Table.Th>Distance</Table.Th>
          </Table.Tr>
        </Table.Thead>
        <Table.Tbody>
          {moves.slice(0, 10).map((m) => (
            <Table.Tr key={`${m.country} ${m.from} ${m.to}`}>
              <Table.Td>{countryName(m.country)}</Table.Td>
              <Table.Td className="mono" style={{ whiteSpace: 'nowrap' }}>
                {m.to || 'no region'}
              </Table.Td>
              <Table.Td>{percent(m.share)}</Table.Td>
              <Table.Td>{loadText(m.load)}</Table.Td>
              <Table.Td>{distanceText(m.addedKm)}</Table.Td>
            </Table.Tr>
          ))}
        </Table.Tbody>
      </Table>
    </Stack>
  )
}
