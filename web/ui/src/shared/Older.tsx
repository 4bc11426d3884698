import { Button, Text } from '@mantine/core'
import { useState } from 'react'

const firstRows = 20

/** The `limit` of a list that begins with its newest rows. A filter must search all rows, so it lifts the limit. */
export function useNewest(filter?: string) {
  const [all, setAll] = useState(false)
  return { limit: all || filter ? undefined : firstRows, showAll: () => setAll(true) }
}

interface OlderProps {
  what: string
  more?: boolean
  full?: boolean
  show?: () => void
}

/** Loads the rest of a list, if there is `more`. Otherwise it says if the history is `full`, and so has lost its oldest items. */
export function Older({ what, more, full, show }: OlderProps) {
  if (!more && full) {
    return (
      <Text size="sm" c="dimmed" mt="xs">
        Older {what} may be missing, because their number has reached its limit.
      </Text>
    )
  }

  if (!more) return null
  return (
    <Button size="compact-sm" variant="default" mt="xs" w="fit-content" onClick={show}>
      Show older {what}
    </Button>
  )
}
