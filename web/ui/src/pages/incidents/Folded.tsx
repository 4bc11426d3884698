import { Anchor, Text } from '@mantine/core'
import { type ReactNode, useState } from 'react'

import { count } from '../../shared/number'
import css from './Incident.module.css'

interface Props<T> {
  of: readonly T[]
  most: number
  noun: string // in the plural
  total?: number // if the API lists only the first ones
  children: (shown: readonly T[]) => ReactNode
}

/** The start of a list, with a button that shows the rest. It never hides just one item. */
export function Folded<T>({ of, most, noun, total = of.length, children }: Props<T>) {
  const [open, setOpen] = useState(false)
  const long = of.length > most + 1
  const folded = long && !open

  return (
    <>
      {children(folded ? of.slice(0, most) : of)}{' '}
      {!folded && total > of.length && (
        <Text span size="sm" c="dimmed">
          and {count(total - of.length)} more, not listed
        </Text>
      )}
      {long && (
        <Anchor component="button" size="sm" className={css.more} aria-expanded={open} onClick={() => setOpen(!open)}>
          {open ? `Show fewer ${noun}` : `and ${count(total - most)} more ${noun}`}
        </Anchor>
      )}
    </>
  )
}
