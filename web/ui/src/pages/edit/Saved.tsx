import { Alert } from '@mantine/core'
import { useLocation } from '@tanstack/react-router'

import type { Schemas } from '../../api/client'
import { Advice } from '../../shared/Advice'
import { Go } from '../../shared/Go'
import { some } from '../../shared/number'
import { ProviderSteps } from '../zones/ProviderSteps'

declare module '@tanstack/react-router' {
  interface HistoryState {
    saved?: {
      what: string
      revision: number
      unpublished: string[]
      undoable?: boolean
      trial?: string
      warnings?: string[]
      notes?: string[]
      steps?: Schemas['ProviderStep'][]
      zone?: string
    }
  }
}

/** Confirms the save that led to this page. */
export function Saved() {
  const saved = useLocation({ select: (location) => location.state.saved })
  if (!saved) return null
  const late = some(saved.unpublished, 8)
  return (
    <Alert role="status" py="xs" color={late || saved.warnings?.length ? 'yellow' : 'teal'}>
      Saved {saved.what} as{' '}
      <Go
        to="/changes/history/$revision"
        params={{ revision: String(saved.revision) }}
        c="inherit"
        className="underlined"
      >
        revision {saved.revision}
      </Go>
      .{late && ` These nodes did not confirm it in time: ${late}.`}
      {saved.trial && ` ${saved.trial}.`}
      {saved.undoable && (
        <>
          {' '}
          <Go
            to="/changes/history/$revision"
            params={{ revision: String(saved.revision) }}
            c="inherit"
            className="underlined"
          >
            Review or undo
          </Go>
        </>
      )}
      {saved.warnings?.map((warning) => (
        <Advice key={warning} text={`Warning: ${warning}.`} />
      ))}
      {saved.notes?.map((note) => (
        <Advice key={note} text={note} />
      ))}
      {saved.notes?.some((note) => note.includes('meridian delete region/')) && (
        <Go to="/regions" size="sm" c="inherit" className="underlined">
          Open Regions
        </Go>
      )}
      {saved.steps && <ProviderSteps steps={saved.steps} zone={saved.zone} />}
    </Alert>
  )
}
