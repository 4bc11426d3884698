import { Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'

import type { Schemas } from '../../api/client'
import { get } from '../../api/queries'
import { CopyAs } from '../../shared/CopyAs'
import { type Column, DataTable } from '../../shared/DataTable'
import { EmptyState } from '../../shared/EmptyState'
import { Go } from '../../shared/Go'
import { withOwners } from '../../shared/ManagedBy'
import { Loaded, Page } from '../../shared/Page'
import { Points } from '../../shared/Points'
import { type State, StatusBadge } from '../../shared/Status'
import { EditLink } from '../edit/EditLink'
import { Saved } from '../edit/Saved'
import { Switches } from './Switches'

type Standing = Schemas['SafetyStanding']
interface Row {
  rule: Schemas['SafetyRule']
  standing?: Standing
}

const looks: Record<Standing['state'], State> = {
  satisfied: 'up',
  'at-limit': 'drained',
  unhealthy: 'degraded',
  acting: 'degraded',
  broken: 'down',
}

const columns: Column<Row>[] = [
  {
    key: 'name',
    title: 'Rule',
    width: 'minmax(140px, 1fr)',
    sort: (r) => r.rule.name,
    cell: ({ rule: { name } }) => (
      <Go to="/edit/$kind/$name" params={{ kind: 'safety-rule', name }} fw={600} className="mono">
        {name}
      </Go>
    ),
  },
  {
    key: 'state',
    title: 'State',
    width: '120px',
    cell: ({ standing }) => standing && <StatusBadge state={looks[standing.state]} word={standing.state} />,
  },
  {
    key: 'wants',
    title: 'Requires',
    width: 'minmax(200px, 2fr)',
    wrap: true,
    cell: (r) => r.standing && <Points of={r.standing.wants} />,
  },
  {
    key: 'says',
    title: 'Details',
    width: 'minmax(200px, 2fr)',
    wrap: true,
    cell: (r) =>
      !!r.standing?.says.length && (
        <Text component="div" size="sm" c="dimmed">
          <Points of={r.standing.says} />
        </Text>
      ),
  },
  {
    key: 'edit',
    title: '',
    width: '68px',
    align: 'right',
    cell: (r) => (
      <EditLink to={`/edit/safety-rule/${r.rule.name}`} size="compact-xs" variant="default">
        Edit
      </EditLink>
    ),
  },
]

/** The safety rules with their state, and the switches that open their gates. */
export default function SafetyRules() {
  const rules = useQuery(get('/safety-rules'))
  const standings = new Map(
    useQuery({ ...get('/safety'), refetchInterval: 10_000 }).data?.body.items.map((s) => [s.rule, s]),
  )
  const rows = (rules.data?.body.items ?? []).map((rule): Row => ({ rule, standing: standings.get(rule.name) }))
  const create = <EditLink to="/new/safety-rule">New safety rule</EditLink>
  return (
    <Page
      title="Safety rules"
      lead="A safety rule makes Meridian refuse risky changes, such as taking too many regions out of DNS answers at once."
      actions={
        rows.length > 0 && (
          <>
            {create}
            <CopyAs curl={{ path: '/safety' }} cli="safety" json={rules.data?.body} />
          </>
        )
      }
    >
      <Saved />
      <Loaded of={rules}>
        {() =>
          rows.length > 0 ? (
            <DataTable
              label="Safety rules"
              rows={rows}
              columns={withOwners(columns, rows, (r) => r.rule)}
              id={(r) => r.rule.name}
            />
          ) : (
            <EmptyState title="No safety rules yet" action={create}>
              Meridian always refuses to drain the last server of a service. Add a rule for stricter limits, such as
              keeping two regions in service or allowing no drains at night.
            </EmptyState>
          )
        }
      </Loaded>
      <Switches rules={rules.data?.body.items ?? []} />
    </Page>
  )
}
