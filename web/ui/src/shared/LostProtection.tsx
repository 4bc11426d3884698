import { Alert } from '@mantine/core'

import type { Schemas } from '../api/client'

/** The codes of the warnings that a change removes the last receiver of pages, or a safety rule. */
export const protectionCodes = ['pages-lost', 'rule-removed']

/** Shows those warnings of a plan, if it has any. */
export function LostProtection({ plan }: { plan?: Pick<Schemas['ConfigResult'], 'warningCodes'> }) {
  return plan?.warningCodes
    ?.filter((w) => protectionCodes.includes(w.code))
    .map((w) => (
      <Alert key={w.code} color="yellow" p="xs" role="note">
        {w.message[0]?.toUpperCase()}
        {w.message.slice(1)}.
      </Alert>
    ))
}
