import { type ButtonProps, Group, Text } from '@mantine/core'
import { useMediaQuery } from '@mantine/hooks'
import { memo, useMemo, useState } from 'react'

import type { Schemas } from '../../api/client'
import { type Standing, labelWord, standingWord, toneOf, unmonitoredWord, workingShare } from '../../api/standing'
import { type Column, DataTable } from '../../shared/DataTable'
import { DrainOrLift } from '../../shared/Drain'
import { colors } from '../../shared/map/colors'
import { StatusBadge, urgency } from '../../shared/Status'
import { Time } from '../../shared/Time'
import { Go } from '../../shared/Go'
import { later } from '../../shared/later'
import { movingText } from './world'

const SimulateOutage = later<{ target: string; button: ButtonProps }>(() => import('../drills/SimulateOutage').then((m) => ({ default: m.SimulateOutage })))

const notStarted = ['planned', 'near', 'refused']

export interface RegionRow {
  region: Schemas['Region']
  standing?: Standing
  share: number
  shareText: string
  control?: Schemas['Control']
  moving?: Schemas['Control'] // on its way out or back
  color: string
}

/** When a region entered its state, unless that is the usual one. A ramp or a share leaves its servers up, so the control dates those. */
const sinceOf = (r: RegionRow) => r.standing?.since ?? (r.control && !notStarted.includes(r.control.phase) ? r.control.startsAt ?? r.control.createdAt : undefined)

/** Reports whether it is known how many of a region's servers work. */
const isMeasured = (s: Standing) => !unmonitoredWord(s) && !(toneOf(s) === 'drained' && s.drainedUp === 0)

/** Reports whether the overview's side column is beside the table, in a window of at most `em`. */
const useCramped = (em: number) => useMediaQuery(`(min-width: 75em) and (max-width: ${em}em)`, false, { getInitialValueInEffect: false })

/** Each region in words and numbers: what the map shows, for who does not see it. */
export const Regions = memo(function Regions({ rows, loads }: { rows: RegionRow[]; loads: boolean }) {
  const [q, setQ] = useState('')
  const many = rows.length > 2 * colors
  const moving = rows.some((r) => r.moving)
  const providers = !useCramped(97) && rows.some((r) => r.region.provider)
  const worded = rows.some((r) => r.standing && labelWord(r.standing))
  const since = !useCramped(89) && rows.some(sinceOf)
  const columns = useMemo<Column<RegionRow>[]>(() => [
    { key: 'region', title: 'Region', width: 'minmax(140px, 1.4fr)', sort: (r) => r.region.name, text: (r) => `${r.region.name} ${r.region.provider ?? ''}`,
      cell: (r) => <Group gap={8} wrap="nowrap" component="span" display="inline-flex"><i className="swatch" style={r.share > 0 || loads ? { background: r.color } : { border: '1px solid var(--m-line)' }} /><Go to="/health" search={{ q: r.region.name }} size="sm" fw={600} className="mono">{r.region.name}</Go></Group> },
    { key: 'state', title: 'State', width: `minmax(${moving ? 176 : 136}px, ${worded ? 1.6 : 1}fr)`, wrap: true, sort: (r) => (r.standing ? urgency[toneOf(r.standing)] : 9), cell: (r) => <RegionState row={r} /> },
    { key: 'since', title: 'Since', width: '132px', cell: (r) => sinceOf(r) && <Time at={sinceOf(r)} /> },
    { key: 'endpoints', title: 'Servers up', width: '96px', align: 'right', sort: (r) => workingShare(r.standing), cell: (r) => r.standing?.servers && isMeasured(r.standing) ? <span className="num">{r.standing.servers.up}/{r.standing.servers.all}</span> : '' },
    { key: 'share', title: loads ? 'Load' : 'Clients', width: loads ? '132px' : many ? '112px' : 'minmax(120px, 1fr)', sort: (r) => -r.share,
      cell: (r) => <Group gap={8} wrap="nowrap"><span className={loads ? 'num' : 'num sharecell'}>{r.shareText}</span>{!many && !loads && <span className="bar-track sharebar" aria-hidden="true"><i style={{ width: `${r.share * 100}%`, background: r.color }} /></span>}</Group> },
    { key: 'provider', title: 'Provider', width: 'minmax(70px, .9fr)', sort: (r) => r.region.provider ?? '', cell: (r) => <span title={r.region.provider}>{r.region.provider}</span> },
    { key: 'act', title: '', width: 'minmax(132px, 204px)', align: 'right', wrap: true, cell: (r) => <Actions row={r} /> },
  ], [many, moving, worded, loads])
  const shown = useMemo(() => columns.filter((c) => (providers || c.key !== 'provider') && (since || c.key !== 'since')), [columns, providers, since])
  return <DataTable label="Regions" rows={rows} columns={shown} id={(r) => r.region.name} none="No regions found." height="420px"
    {...(rows.length > 12 ? { sortBy: { key: 'state' }, filter: { value: q, set: setQ, placeholder: 'Region, provider' } } : {})} />
})

/** A region's state. A ramp or a share is shown beside a failure, and never in its place. */
function RegionState({ row: { standing, moving } }: { row: RegionRow }) {
  const failing = standing && ['down', 'degraded'].includes(toneOf(standing))
  if (moving && !failing) return <StatusBadge state="drained" word={movingText(moving)} />
  if (!standing) return <Text span size="sm" c="dimmed">no servers</Text>

  const word = standingWord(standing) ?? standing.state
  return <StatusBadge state={toneOf(standing)} word={moving ? `${word}, and ${movingText(moving)}` : word} />
}

function Actions({ row }: { row: RegionRow }) {
  const target = `region/${row.region.name}`
  return (
    <Group gap={4} justify="flex-end">
      {row.standing && <SimulateOutage target={target} button={{ size: 'compact-xs' }} />}
      <DrainOrLift target={target} />
    </Group>
  )
}
