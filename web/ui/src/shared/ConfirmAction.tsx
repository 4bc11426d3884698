import { Button, type ButtonProps } from '@mantine/core'
import { createContext, useContext, useEffect, useEffectEvent, useState } from 'react'

import { type Rank, useWhyNot } from '../api/guard'
import type { Confirmation } from './ConfirmBox'
import { Guarded } from './Guarded'
import { later } from './later'
import { RowName } from './rowName'

export const Box = later(() => import('./ConfirmBox'))

/** Inside this, a ConfirmAction has no button and opens its dialog at once. The value is called when the dialog closes. */
export const OpenAtOnce = createContext<(() => void) | undefined>(undefined)

/** Inside this, a ConfirmAction's button calls the value instead of opening its own dialog. */
export const OpenElsewhere = createContext<(() => void) | undefined>(undefined)

interface ConfirmProps extends Confirmation {
  needs: Rank
  refused?: string // why a dry run or a safety rule forbids it: the button is disabled and says so
  onOpen?: () => void // to begin the dry run
  onClose?: () => void // to end it
  button?: ButtonProps
}

/** A button for what has consequences: it asks first, saying what will move, and is disabled with the reason when it may not be. */
export function ConfirmAction({ onOpen, onClose, button, ...asked }: ConfirmProps) {
  const [opened, setOpened] = useState<boolean>() // undefined: it never was, and its box is not loaded
  const whyNot = useWhyNot(asked.needs)
  const forbidden = whyNot ?? asked.refused
  const inRow = useContext(RowName) !== undefined
  const closed = useContext(OpenAtOnce)
  const elsewhere = useContext(OpenElsewhere)
  const begin = useEffectEvent(() => { if (closed) onOpen?.() })
  useEffect(() => { begin() }, [])
  if (closed) return <OpenAtOnce value={undefined}><Box {...asked} opened close={closed} forbidden={forbidden} /></OpenAtOnce>
  return (
    <>
      <Guarded why={forbidden}>
        <Button size="compact-sm" variant="default" aria-label={inRow ? (asked.title.startsWith(asked.label) ? '' : `${asked.label}: `) + asked.title.replace(/\?$/, '') : undefined} {...button} data-disabled={forbidden ? true : undefined} aria-disabled={!!forbidden}
          onClick={(e) => { if (forbidden) e.preventDefault(); else if (elsewhere) elsewhere(); else { onOpen?.(); setOpened(true) } }}>{asked.label}</Button>
      </Guarded>
      {opened !== undefined && <RowName value={undefined}><Box {...asked} opened={opened} close={() => { onClose?.(); setOpened(false) }} forbidden={forbidden} /></RowName>}
    </>
  )
}
