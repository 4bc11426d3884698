import { NativeSelect, SimpleGrid, TextInput } from '@mantine/core'

import { durationOf, needsUnit } from './controlPlan'
import { OverrideRules } from './OverrideRules'

export interface LiftPlan {
  over?: string
  override: string[]
}

/** How fast clients return. Only a drain or share that has taken effect is `gradual`. */
export default function LiftOptions({
  plan,
  set,
  gradual,
  error,
}: {
  plan: LiftPlan
  set: (plan: LiftPlan) => void
  gradual: boolean
  error: unknown
}) {
  return (
    <>
      {gradual && (
        <SimpleGrid cols={2} spacing="xs">
          <NativeSelect
            label="Return clients"
            data={['All at once', 'Gradually']}
            value={plan.over === undefined ? 'All at once' : 'Gradually'}
            onChange={(e) => set({ ...plan, over: e.currentTarget.selectedIndex ? '10m' : undefined })}
          />
          {plan.over !== undefined && (
            <TextInput
              label="Spread over"
              autoComplete="off"
              value={plan.over}
              error={!durationOf(plan.over) && needsUnit}
              onChange={(e) => set({ ...plan, over: e.currentTarget.value })}
            />
          )}
        </SimpleGrid>
      )}
      <OverrideRules error={error} chosen={plan.override} set={(override) => set({ ...plan, override })} />
    </>
  )
}
