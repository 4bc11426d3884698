import { Stack, Text } from '@mantine/core'

import { Go } from '../../shared/Go'
import { Panel } from '../../shared/Panel'

/** The sentences that open the report of an incident. A failover's report also links to its incidents. */
export function Summary({ sentences, incidents }: { sentences: readonly string[]; incidents?: readonly string[] }) {
  const links = incidents?.map((id) => (
    <Go key={id} to="/incidents/$id" params={{ id }} size="sm" className="mono">
      {id}
    </Go>
  ))
  return (
    <Panel title="What happened" actions={links}>
      <Stack gap={6}>
        {[...new Set(sentences)].map((sentence) => (
          <Text key={sentence} size="sm" style={{ overflowWrap: 'anywhere' }}>
            {sentence}
          </Text>
        ))}
      </Stack>
    </Panel>
  )
}
