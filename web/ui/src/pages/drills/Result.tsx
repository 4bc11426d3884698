import { StatusBadge } from '../../shared/Status'
import css from './Drills.module.css'
import { resultOf } from './words'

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
  size?: 'sm' | 'md'
}

/** The phase or outcome of a run. A practice run or a missed recovery target is never green. */
export function Result({ phase, met, practice, size }: Props) {
  return (
    <span className={css.result}>
      <StatusBadge {...resultOf(phase, met, practice)} size={size} />
      {practice && <Practice />}
    </span>
  )
}
