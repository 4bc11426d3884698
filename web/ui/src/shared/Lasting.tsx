import { useLocation } from '@tanstack/react-router'
import { type ReactNode, createContext, use, useCallback, useEffect, useRef, useState } from 'react'

import { OpenAtOnce, OpenElsewhere } from './ConfirmAction'

interface Shown {
  click: number // counts up, so that each dialog starts afresh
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

  const clicks = useRef(0)
  const show = useCallback(
    (action: ReactNode) => setShown({ click: ++clicks.current, action, path, opener: document.activeElement }),
    [path],
  )

  // A slow write closes its dialog when it ends, and by then the user may have opened another.
  const close = () => setShown((now) => (now === shown ? undefined : now))

  return (
    <>
      <Show value={show}>{children}</Show>
      {shown && <Dialog key={shown.click} shown={shown} close={close} />}
    </>
  )
}

/** Opens an action's dialog. Afterwards it returns the focus to the button, or to the page if the button is gone. */
function Dialog({ shown: { action, opener }, close }: { shown: Shown; close: () => void }) {
  useEffect(() => {
    return () => {
      const target = opener instanceof HTMLElement && opener.isConnected ? opener : document.querySelector('main')
      target?.focus({ preventScroll: true })
    }
  }, [opener])

  return <OpenAtOnce value={close}>{action}</OpenAtOnce>
}
