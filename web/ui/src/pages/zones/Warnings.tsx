import { Alert, Text } from '@mantine/core'

import type { Schemas } from '../../api/client'
import { Go } from '../../shared/Go'
import { ProviderSteps } from './ProviderSteps'

export type Written = Pick<Schemas['WriteResult'], 'revision' | 'warnings'> & { steps?: Schemas['ProviderStep'][] }

declare module '@tanstack/react-router' {
  interface HistoryState {
    written?: Written // the write that created the zone
  }
}

/** The warnings of the latest write to a zone, such as the names that it took out of DNS, and how to delegate a new one. */
export function Warnings({ of }: { of?: Written }) {
  if (!of || (of.warnings.length === 0 && !of.steps)) return null
  return (
    <Alert
      role="status"
      py="xs"
      color={of.warnings.length > 0 ? 'yellow' : 'teal'}
      style={{ overflowWrap: 'anywhere' }}
    >
      Saved as{' '}
      <Go to="/changes/history/$revision" params={{ revision: String(of.revision) }} c="inherit" className="underlined">
        revision {of.revision}
      </Go>
      {of.warnings.length > 0 ? ', with warnings:' : '.'}
      {of.warnings.map((warning) => (
        <Text size="sm" key={warning}>
          {warning}
        </Text>
      ))}
      {of.steps && <ProviderSteps steps={of.steps} />}
    </Alert>
  )
}
