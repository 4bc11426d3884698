import { Text } from '@mantine/core'

import { StatusBadge } from '../../shared/Status'
import css from './Drills.module.css'
import { type Report, recoveryText, resultOf } from './words'

/** Marks a run that moves no traffic, or a record of one. */
export function Practice() {
  return (
    <span className={css.practice} title="A practice run checks the plan without moving traffic.">
      Practice
    </span>
  )
}

interface Props {
  phase: string
  met?: boolean
  practice?: boolean
  /** It has a recovery target, but no recovery time to compare with it. */
  unmeasured?: boolean
  size?: 'sm' | 'md'
}

/** The phase or outcome of a run. A practice run or a missed recovery target is never green. */
export function Result({ phase, met, practice, unmeasured, size }: Props) {
  return (
    <span className={css.result}>
      <StatusBadge {...resultOf(phase, met, practice, unmeasured)} size={size} />
      {practice && <Practice />}
    </span>
  )
}

/** The recovery time beside its target. */
export function Recovery({
  achieved,
  atLeast,
  except,
  rto,
  met,
}: {
  achieved?: string
  atLeast?: boolean
  except?: string[]
  rto?: string
  met?: boolean
}) {
  if (!achieved && !rto) return null
  if (!achieved)
    return (
      <Text span size="sm" c="dimmed">
        {rto && `target ${recoveryText(rto)}`}
      </Text>
    )
  return (
    <span className="num">
      {atLeast && 'at least '}
      {recoveryText(achieved, rto)}
      {except && `, except ${except.join(', ')}`}
      {rto && (
        <Text span size="xs" c={met === false ? 'var(--m-down-text)' : 'dimmed'}>
          {' '}
          / target {recoveryText(rto)}
        </Text>
      )}
    </span>
  )
}

/** The recovery time of a report. That of a real failover counts from the first failed probe. */
export function recoveryOf({ outage, achieved, rto, met }: Report) {
  if (outage?.split?.moved) return { achieved: outage.split.moved, except: outage.split.lost, rto, met }
  return { achieved: outage ? outage.total : achieved, atLeast: outage?.atLeast, rto, met }
}
