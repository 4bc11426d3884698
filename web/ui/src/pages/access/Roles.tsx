import { Box, Table, Text } from '@mantine/core'
import IconCheck from '@tabler/icons-react/dist/esm/icons/IconCheck.mjs'

import { ranks } from '../../api/guard'
import { Panel } from '../../shared/Panel'

// As the contract has it (components.schemas.Role): each role may what those before it may.
const may: [what: string, from: (typeof ranks)[number]][] = [
  ['View configuration, health and history', 'viewer'],
  ['Use what-if and preview changes', 'viewer'],
  ['Drain targets, limit their traffic, force them up or down, and undo these actions', 'operator'],
  ['Resume servers, probe now, run drills', 'operator'],
  ['Send latency, load and health data to Meridian', 'operator'],
  ['Change the configuration and zones', 'editor'],
  ['Manage users, tokens, single sign-on, secrets and TSIG keys', 'admin'],
  ['Manage cluster members', 'admin'],
]

export default function Roles() {
  return (
    <Panel title="Permissions by role" note="each role includes the roles to its left">
      <Box pos="relative">
        <Table verticalSpacing={7} fz="sm" className="roles" aria-label="Permissions by role">
          <Table.Thead><Table.Tr><Table.Th>Permission</Table.Th>{ranks.map((r) => <Table.Th key={r} ta="center">{r}</Table.Th>)}</Table.Tr></Table.Thead>
          <Table.Tbody>
            {may.map(([what, from]) => (
              <Table.Tr key={what}>
                <Table.Td>{what}</Table.Td>
                {ranks.map((r) => <Table.Td key={r} ta="center">{ranks.indexOf(r) >= ranks.indexOf(from) ? <IconCheck size={16} role="img" aria-label="yes" color="var(--m-up)" /> : <Text span size="xs" c="dimmed">–<span className="visually-hidden">no</span></Text>}</Table.Td>)}
              </Table.Tr>
            ))}
          </Table.Tbody>
        </Table>
      </Box>
      <Text size="sm" c="dimmed" mt="sm">You can limit operators and editors to scopes such as <span className="mono">zone/example.com</span>, <span className="mono">service/*.example.com</span>, <span className="mono">region/us-*</span>, <span className="mono">pool/web</span>, <span className="mono">monitor/web</span>. A user who is limited in this way can use a stored secret only if it is one of their scopes, such as <span className="mono">secret/db</span>. Scopes do not limit read access. The <span className="mono">node</span> role is for adding Meridian servers to the cluster, and cannot be used to log in. The <span className="mono">agent</span> role is the same, but adds only agents. A token with the <span className="mono">drain-status</span> role can only ask whether a server is drained.</Text>
    </Panel>
  )
}
