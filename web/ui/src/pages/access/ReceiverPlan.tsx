import type { Schemas } from '../../api/client'
import { LostProtection } from '../../shared/LostProtection'
import { usePlan } from '../edit/usePlan'

/** Warns if a change to a receiver would leave nobody to be paged. */
export function ReceiverPlan({ change }: { change: Schemas['ChangeItem'] }) {
  return <LostProtection plan={usePlan([{ at: '', change }], true).result} />
}
