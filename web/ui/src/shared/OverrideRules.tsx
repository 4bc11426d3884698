import { Checkbox, Text } from '@mantine/core'

import { useSession } from '../api/guard'
import { problemOf } from '../api/problem'

/** Lets an admin override the safety rules that an error names or a preview has foreseen. Others are told so. */
export function OverrideRules({
  error,
  foreseen = [],
  chosen,
  set,
}: {
  error: unknown
  foreseen?: string[]
  chosen: string[]
  set: (rules: string[]) => void
}) {
  const admin = useSession().data?.body.role === 'admin'
  const broken = error ? (problemOf(error).problems?.flatMap((p) => p.rule ?? []) ?? []) : []
  const rules = [...new Set([...chosen, ...foreseen, ...broken])].sort()
  if (!admin)
    return rules.map((rule) => (
      <Text key={rule} size="sm">
        An admin can override the safety rule <b>{rule}</b>.
      </Text>
    ))

  return rules.map((rule) => (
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
