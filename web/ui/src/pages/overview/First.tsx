import { Stack } from '@mantine/core'

import { Command } from '../../shared/EmptyState'
import { Panel } from '../../shared/Panel'
import { Checklist } from './Checklist'

const command =
  'meridian service create www.gtm.example.com --check https://www.example.com/healthz ' +
  '--server us-east=192.0.2.10 --server eu-central=198.51.100.10'

/** The overview of an empty cluster. */
export function First() {
  return (
    <Stack gap="md" maw={860}>
      <Checklist />
      <Panel title="Or use the command line">
        <Command text={command} />
      </Panel>
    </Stack>
  )
}
