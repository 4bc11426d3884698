import { useState } from 'react'

/**
 * Returns a value as it was when a dialog opened, and the function to call then. The page behind a dialog follows the
 * node, so a write with the page's own revision would overwrite a change that the user has not seen.
 */
export function useSeen<T>(current: T): [T, () => void] {
  const [seen, setSeen] = useState<T>()
  const remember = () => {
    setSeen(current)
  }

  return [seen ?? current, remember]
}
