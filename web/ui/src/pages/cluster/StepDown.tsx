import { Text } from '@mantine/core'

import { write } from '../../api/client'
import { useWrite } from '../../api/queries'
import { ConfirmAction } from '../../shared/ConfirmAction'
import { because } from '../../shared/CopyAs'
import type { Cluster, Member } from './members'

/** Returns why the lead cannot move from or to a member, if that is known without asking the leader. */
function whyNot(cluster: Cluster, member: Member): string | undefined {
  if (!cluster.leader) return 'There is no leader to step down.'
  if (cluster.members.filter((m) => m.voter).length < 2) return 'No other node can take over.'
  if (member.node !== cluster.leader && !member.reachable) return 'This node cannot be reached.'
  return undefined
}

/** The button that moves the lead: away from the leader, or to any other voter. */
export function StepDown({ cluster, member }: { cluster: Cluster; member: Member }) {
  const leads = member.node === cluster.leader
  const query: Record<string, string> = leads ? { from: member.node } : { to: member.node }
  const move = useWrite((reason: string) => write('post', '/cluster/step-down', { params: { query } }, { reason }))
  if (!member.voter) return null

  const copyable = (reason: string) => ({
    curl: { method: 'POST' as const, path: `/cluster/step-down?${new URLSearchParams(query).toString()}`, reason },
    cli: `cluster step-down${leads ? '' : ` --to ${member.id}`}${because(reason)}`,
  })

  return (
    <ConfirmAction
      label={leads ? 'Step down' : 'Make leader'}
      title={leads ? `Move the lead away from ${member.node}?` : `Make ${member.node} the leader?`}
      needs="admin"
      reason="optional"
      danger={false}
      refused={whyNot(cluster, member)}
      does={copyable}
      run={(reason) => move.mutateAsync(reason)}
    >
      <Text size="sm">
        {leads && 'The voter with the best links to the others takes over. '}
        DNS is unaffected, and changes wait for a moment.
      </Text>
    </ConfirmAction>
  )
}
