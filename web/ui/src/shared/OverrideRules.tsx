import { Checkbox } from '@mantine/core'

import { useSession } from '../api/guard'
import { problemOf } from '../api/problem'

/** Lets an admin override the safety rules that an error names. */
export function OverrideRules({
  error,
  chosen,
  set,
}: {
  error: unknown
  chosen: string[]
  set: (rules: string[]) => void
}) {
  const admin = useSession().data?.body.role === 'admin'
  const broken = error ? (problemOf(error).problems?.flatMap((p) => p.rule ?? []) ?? []) : []
  if (!admin) return null
  return [...new Set([...chosen, ...broken])]
    .sort()
    .map((rule) => (
      <Checkbox
        key={rule}
        color="red"
        label={`Override the safety rule ${rule}`}
        description="Only an admin can do this, and the audit log records it."
        checked={chosen.includes(rule)}
        onChange={(e) => set(e.currentTarget.checked ? [...chosen, rule] : chosen.filter((r) => r !== rule))}
      />
    ))
}
