import { Table } from '@mantine/core'

import type { Schemas } from '../../api/client'
import { loadText } from '../../shared/number'
import { Panel } from '../../shared/Panel'
import { weightedBy } from '../../shared/sources'

/** Sets the loads that a drill's preflight predicted beside the highest that were reported during it. */
export function PredictedLoads({ checks }: { checks?: Schemas['DrillCheck'][] }) {
  const forecast = checks?.find((c) => c.forecast)?.forecast
  if (!forecast) return null
  return (
    <Panel
      title="Loads"
      note={`These loads were predicted before the drill. Client percentages were ${weightedBy(forecast.sources)}.`}
    >
      <Table verticalSpacing={3} fz="sm" className="num moves">
        <Table.Thead>
          <Table.Tr>
            <Table.Th>Target</Table.Th>
            <Table.Th>Predicted</Table.Th>
            <Table.Th>Highest seen</Table.Th>
            <Table.Th>Capacity</Table.Th>
          </Table.Tr>
        </Table.Thead>
        <Table.Tbody>
          {forecast.loads.map((load) => (
            <Table.Tr key={load.target}>
              <Table.Td className="mono">{load.target}</Table.Td>
              <Table.Td>{loadText(load.predicted)}</Table.Td>
              <Table.Td>{load.observed === undefined ? 'not measured' : loadText(load.observed)}</Table.Td>
              <Table.Td>{loadText(load.limit)}</Table.Td>
            </Table.Tr>
          ))}
        </Table.Tbody>
      </Table>
    </Panel>
  )
}
