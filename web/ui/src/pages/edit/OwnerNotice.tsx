import { Alert } from '@mantine/core'

import { ownerOf } from '../../shared/ManagedBy'

/** Warns that another tool may write an object again. */
export function OwnerNotice({ of, noun }: { of: unknown; noun: string }) {
  const owner = ownerOf(of)
  return (
    owner && (
      <Alert color="yellow" role="note" py="xs" className="anywhere">
        This {noun} is managed by <b>{owner}</b>. You can change it here, but that tool may undo your change the next
        time it runs.
      </Alert>
    )
  )
}
