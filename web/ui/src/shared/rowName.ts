import { createContext, useContext } from 'react'

/** The name of the row that a button is in. Every row of a list has the same buttons, so a screen reader needs it to tell them apart. */
export const RowName = createContext<string | undefined>(undefined)

/** The accessible name of a button in a row, such as "Edit web-eu". Elsewhere the button's text is enough. */
export function useRowLabel(label: unknown): string | undefined {
  const row = useContext(RowName)
  return row !== undefined && typeof label === 'string' ? `${label} ${row}` : undefined
}
