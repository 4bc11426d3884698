import { Button, type ButtonProps } from '@mantine/core'
import { type ReactNode, createContext, useContext, useState } from 'react'

import { useWhyNot } from '../../../api/guard'
import { Guarded } from '../../../shared/Guarded'
import { later } from '../../../shared/later'

export const AddServer = later(() => import('./AddServer'))
export const ChangeServer = later(() => import('./ChangeServer'))
export const UpdateService = later(() => import('./UpdateService'))
export const DeleteService = later(() => import('./DeleteService'))

type Dialog = (close: () => void) => ReactNode

interface Opened {
  dialog: Dialog
  button: HTMLElement
}

const Open = createContext<(opened: Opened) => void>(() => {})

/** Shows the dialog of an `EditButton` inside it. A row cannot do that, because its edit may move or remove it. */
export function Dialogs({ children }: { children: ReactNode }) {
  const [opened, setOpened] = useState<Opened>()
  const close = () => {
    setOpened(undefined)
    opened?.button.focus({ preventScroll: true })
  }
  return (
    <Open value={setOpened}>
      {children}
      {opened?.dialog(close)}
    </Open>
  )
}

/** Opens a dialog. If the user cannot edit, it is disabled and says why. */
export function EditButton({ dialog, ...props }: ButtonProps & { dialog: Dialog }) {
  const open = useContext(Open)
  const why = useWhyNot('editor')
  return (
    <Guarded why={why}>
      <Button
        size="compact-sm"
        variant="default"
        {...props}
        data-disabled={why ? true : undefined}
        aria-disabled={!!why}
        onClick={(e) => why || open({ dialog, button: e.currentTarget })}
      />
    </Guarded>
  )
}
