import { useState } from 'react'

/**
 * Returns a value as it was when a dialog opened, and the function to call then. The page behind a dialog follows the
 * node, so a write with the page's own revision would overwrite a change that the user has not seen. A value
 * that had not loaded by then is kept as it first arrives.
 */
export function useSeen<T>(current: T): [T, () => void] {
  const [seen, setSeen] = useState<{ value: T }>()
  const remember = () => {
    setSeen({ value: current })
  }

  if (seen && seen.value === undefined && current !== undefined) remember()

  return [seen?.value ?? current, remember]
}
