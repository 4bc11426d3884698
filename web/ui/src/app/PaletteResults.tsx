import { useNavigate } from '@tanstack/react-router'
import { useEffect, useEffectEvent } from 'react'

import { manualSearch } from '../shared/manual'
import { ManualLink } from '../shared/ManualLink'
import { useMatches } from './search'

/** What the user has done in the search field. `moves` counts arrow keys, down as +1. */
export interface Typed {
  text: string
  moves: number
  entered: boolean
}

interface Props extends Typed {
  close: () => void
  setActive: (id?: string) => void
}

/** The list below the Ctrl-K field. An early Enter waits until everything has loaded. */
export default function PaletteResults({ text, moves, entered, close, setActive }: Props) {
  const navigate = useNavigate()
  const { matches, loading } = useMatches(text)
  const selected = matches.at(moves % matches.length)
  const id = selected && `palette-${matches.indexOf(selected)}`
  const open = (href: string) => {
    close()
    void navigate({ href })
  }
  const chosen = entered && !loading ? selected?.href : undefined
  const onChosen = useEffectEvent(open)
  useEffect(() => {
    if (chosen) onChosen(chosen)
  }, [chosen])
  useEffect(() => {
    setActive(id)
    if (id) document.getElementById(id)?.scrollIntoView({ block: 'nearest' })
  }, [id, setActive])
  if (matches.length === 0 && loading) return <p role="status">Loading…</p>
  if (matches.length === 0) {
    return (
      <p role="status">
        No results. <ManualLink href={manualSearch(text)}>Search the manual</ManualLink>
      </p>
    )
  }
  return (
    <div id="palette-results" role="listbox" aria-label="Results">
      {matches.map((m, i) => (
        <button
          key={i}
          id={`palette-${i}`}
          type="button"
          role="option"
          tabIndex={-1}
          aria-selected={m === selected}
          onClick={() => open(m.href)}
        >
          <b>{m.label}</b>
          <span>{m.about}</span>
          <small>{m.kind}</small>
        </button>
      ))}
    </div>
  )
}
