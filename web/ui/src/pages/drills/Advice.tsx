import { Text } from '@mantine/core'

/** A sentence that may end in a command. */
export function Advice({ text }: { text: string }) {
  const [words, command] = text.split(/(?<=: )(meridian .*)/)

  return (
    <Text size="sm">
      {words}
      {command && <code>{command}</code>}
    </Text>
  )
}
