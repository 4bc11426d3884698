import IconSearch from '@tabler/icons-react/dist/esm/icons/IconSearch.mjs'
import { type KeyboardEvent, useLayoutEffect, useRef, useState } from 'react'

import { later } from '../shared/later'
import type { Typed } from './PaletteResults'

const Results = later(
  () => import('./PaletteResults'),
  () => <p>Loading…</p>,
)

/** Ctrl-K. The field is part of the first load and takes keys at once, Enter included. Only the results load later. */
export function Palette({ close }: { close: () => void }) {
  const dialog = useRef<HTMLDialogElement>(null)
  const [typed, setTyped] = useState<Typed>({ text: '', moves: 0, entered: false })
  const [active, setActive] = useState<string>()
  useLayoutEffect(() => {
    const box = dialog.current!
    const onBackdrop = (e: MouseEvent) => {
      if (e.target === box) close()
    }
    box.showModal()
    box.addEventListener('click', onBackdrop)
    return () => {
      box.removeEventListener('click', onBackdrop)
      box.close() // returns the focus to where it was
    }
  }, [close])
  const press = (e: KeyboardEvent) => {
    const step = { ArrowDown: 1, ArrowUp: -1, Enter: 0 }[e.key]
    if (step === undefined || e.nativeEvent.isComposing) return
    e.preventDefault()
    setTyped({ ...typed, moves: typed.moves + step, entered: e.key === 'Enter' })
  }
  return (
    <dialog ref={dialog} className="palette" aria-label="Search" aria-modal="true" onCancel={close}>
      <label>
        <IconSearch size={17} />
        <input
          role="combobox"
          aria-label="Search"
          aria-expanded={!!active}
          aria-controls="palette-results"
          aria-activedescendant={active}
          placeholder="Search, or type “drain” and a region…"
          autoComplete="off"
          autoCapitalize="none"
          spellCheck={false}
          data-mantine-stop-propagation
          value={typed.text}
          onChange={(e) => setTyped({ text: e.currentTarget.value, moves: 0, entered: false })}
          onKeyDown={press}
        />
      </label>
      <Results {...typed} close={close} setActive={setActive} />
    </dialog>
  )
}
