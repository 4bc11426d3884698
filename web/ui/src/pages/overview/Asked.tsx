import { getRouteApi } from '@tanstack/react-router'
import { useState } from 'react'

import type { Control } from '../../api/controls'
import { OpenAtOnce } from '../../shared/ConfirmAction'
import { DrainAction, LiftAction } from '../../shared/Drain'

const route = getRouteApi('/app/')

/** The drain or lift dialog that Ctrl-K asked for through the URL. */
export function Asked({ controls }: { controls: readonly Control[] }) {
  const { drain, lift } = route.useSearch()
  const navigate = route.useNavigate()

  // The dialog stays if somebody else ends the control, and says so.
  const [found, setFound] = useState<Control>()
  const control = found?.id === lift ? found : controls.find((c) => c.id === lift)
  if (control !== found) setFound(control)

  return (
    <OpenAtOnce value={() => void navigate({ search: {}, replace: true })}>
      {drain && <DrainAction key={drain} target={drain} />}
      {!drain && control && <LiftAction key={control.id} id={control.id} what={control.target} />}
    </OpenAtOnce>
  )
}
