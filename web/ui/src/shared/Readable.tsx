import { Text } from '@mantine/core'

import { readable } from './idn'

/** What people read a name as, beside it, where that is another. */
export function Readable({ name }: { name: string }) {
  const text = readable(name)
  return text ? (
    <Text span size="xs" c="dimmed">
      {' '}
      {text}
    </Text>
  ) : null
}
