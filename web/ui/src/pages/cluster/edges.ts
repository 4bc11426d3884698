import type { Schemas } from '../../api/client'

/** Returns a word for what the cluster's alarms say of a reachable edge, if they name it. */
export function edgeProblem(member: Schemas['MemberStatus'], cluster: Schemas['ClusterStatus']): string | undefined {
  const codes = (cluster.alarms ?? [])
    .filter((alarm) => alarm.severity !== 'note' && alarm.members?.includes(member.node))
    .map((alarm) => alarm.code)

  if (codes.includes('edges-lost')) return 'no DNS'
  if (codes.includes('edges-behind')) return 'behind'
  return codes.length > 0 || member.warnings?.length ? 'warning' : undefined
}
