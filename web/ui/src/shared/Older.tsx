import { Button } from '@mantine/core'
import { useState } from 'react'

const firstRows = 20

/** The `limit` of a list that begins with its newest rows. A filter must search all rows, so it lifts the limit. */
export function useNewest(filter?: string) {
  const [all, setAll] = useState(false)
  return { limit: all || filter ? undefined : firstRows, showAll: () => setAll(true) }
}

/** Loads the rest of a list, if there is `more`. */
export function Older({ what, more, show }: { what: string; more?: boolean; show: () => void }) {
  if (!more) return null
  return (
    <Button size="compact-sm" variant="default" mt="xs" w="fit-content" onClick={show}>
      Show older {what}
    </Button>
  )
}
