import { Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'

import { type Schemas, write } from '../../api/client'
import { get, useWrite } from '../../api/queries'
import { Actor } from '../../shared/Actor'
import { ConfirmAction } from '../../shared/ConfirmAction'
import { because, shell } from '../../shared/CopyAs'
import { type Column, DataTable } from '../../shared/DataTable'
import { Panel } from '../../shared/Panel'
import { StatusBadge } from '../../shared/Status'
import { Time } from '../../shared/Time'

interface Row {
  name: string
  rules: string[]
  set?: Schemas['Switch']
}

const columns: Column<Row>[] = [
  { key: 'name', title: 'Switch', width: 'minmax(140px, 1fr)', cell: (r) => <b className="mono">{r.name}</b> },
  {
    key: 'state',
    title: 'State',
    width: '120px',
    cell: (r) => <StatusBadge state={r.set?.on ? 'up' : 'unknown'} word={r.set?.on ? 'on' : 'off'} />,
  },
  { key: 'rules', title: 'Used by', wrap: true, cell: (r) => r.rules.join(', ') || 'No rule' },
  {
    key: 'last',
    title: 'Last change',
    width: 'minmax(200px, 2fr)',
    wrap: true,
    cell: ({ set }) =>
      set ? (
        <span>
          {set.reason} · <Actor id={set.actor} name={set.actorName} /> · <Time at={set.at} />
        </span>
      ) : (
        'This switch has never been turned on.'
      ),
  },
  { key: 'act', title: '', width: '96px', align: 'right', cell: (r) => <Turn name={r.name} on={!r.set?.on} /> },
]

/** The switches that have been set, and those that a rule names, which start off. */
export function Switches({ rules }: { rules: Schemas['SafetyRule'][] }) {
  const stored = useQuery(get('/switches')).data?.body.items
  if (!stored) return null
  const names = [...new Set([...stored.map((s) => s.name), ...rules.flatMap((r) => r.gate ?? [])])].sort()
  const rows = names.map((name): Row => ({
    name,
    rules: rules.filter((r) => r.gate === name).map((r) => r.name),
    set: stored.find((s) => s.name === name),
  }))
  return (
    rows.length > 0 && (
      <Panel
        title="Switches"
        note="A switch is a change window that you open and close by hand. If a safety rule names a switch, the rule allows drains and other manual traffic changes only while that switch is on."
      >
        <DataTable label="Switches" rows={rows} columns={columns} id={(r) => r.name} />
      </Panel>
    )
  )
}

function Turn({ name, on }: { name: string; on: boolean }) {
  const word = on ? 'on' : 'off'
  const turn = useWrite((reason: string) =>
    write('put', '/switches/{name}', { params: { path: { name } }, body: { on, reason } }),
  )
  return (
    <ConfirmAction
      label={`Turn ${word}`}
      title={`Turn ${word} the switch ${name}?`}
      needs="editor"
      danger={false}
      button={{ size: 'compact-xs' }}
      run={turn.mutateAsync}
      does={(reason) => ({
        curl: { method: 'PUT', path: `/switches/${name}`, body: { on, reason } },
        cli: `switch ${word} ${shell(name)}${because(reason)}`,
      })}
    >
      <Text size="sm">
        {on
          ? 'While this switch is on, operators can make manual traffic changes, such as drains. All other safety limits still apply. Turn the switch off again when the work is done.'
          : 'While this switch is off, the safety rules that use it block manual traffic changes. For example, operators cannot start or end a drain on a target that these rules protect. Existing changes stay in place until they expire. Automatic failover keeps working.'}
      </Text>
    </ConfirmAction>
  )
}
