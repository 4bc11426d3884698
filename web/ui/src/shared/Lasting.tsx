import { useLocation } from '@tanstack/react-router'
import { type ReactNode, createContext, use, useCallback, useState } from 'react'

import { OpenAtOnce, OpenElsewhere } from './ConfirmAction'

interface Shown {
  action: ReactNode
  path: string // of the page that opened it
  opener: Element | null
}

const Show = createContext<((action: ReactNode) => void) | undefined>(undefined)

/**
 * Wraps a component that renders a ConfirmAction, so that its dialog stays open if the button goes away. Pages follow
 * the node, so a row or a problem can vanish while somebody types a reason. The dialog is a second instance of the
 * component, and keeps the properties that it had at the click.
 */
export function Lasting({ children }: { children: ReactNode }) {
  const show = use(Show)
  return <OpenElsewhere value={show && (() => show(children))}>{children}</OpenElsewhere>
}

/** Shows the dialog of any Lasting inside it, until the user closes it or leaves the page. */
export function LastingDialogs({ children }: { children: ReactNode }) {
  const path = useLocation({ select: (location) => location.pathname })
  const [shown, setShown] = useState<Shown>()
  if (shown && shown.path !== path) setShown(undefined)

  const show = useCallback((action: ReactNode) => setShown({ action, path, opener: document.activeElement }), [path])
  const close = () => {
    setShown(undefined)
    if (shown?.opener instanceof HTMLElement) shown.opener.focus()
  }

  return (
    <>
      <Show value={show}>{children}</Show>
      {shown && <OpenAtOnce value={close}>{shown.action}</OpenAtOnce>}
    </>
  )
}
