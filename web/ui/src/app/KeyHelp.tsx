import { Group, Kbd, Modal, SimpleGrid, Text } from '@mantine/core'

import { pages } from './nav'

/** All keys. */
export default function KeyHelp({ opened, close }: { opened: boolean; close: () => void }) {
  const rows: [string[], string][] = [
    [['Ctrl', 'K'], 'Search, drain or undrain'], [['/'], 'Go to the list or its filter'], [['?'], 'Show these shortcuts'],
    [['↑', '↓'], 'Move between rows'], [['Enter'], 'Open a row'], [['Ctrl', 'Enter'], 'Save a form or dialog'], [['Esc'], 'Close a dialog or menu'],
    ...pages.map((p): [string[], string] => [['g', p.key], p.label]),
  ]
  return (
    <Modal opened={opened} onClose={close} title="Keyboard shortcuts" size="lg" closeButtonProps={{ 'aria-label': 'Close' }}>
      <SimpleGrid cols={{ base: 1, xs: 2 }} spacing="lg" verticalSpacing={8}>
        {rows.map(([keys, text]) => <Group key={text} justify="space-between" wrap="nowrap"><Text size="sm">{text}</Text><Group gap={4} wrap="nowrap">{keys.map((k) => <Kbd key={k} size="xs">{k}</Kbd>)}</Group></Group>)}
      </SimpleGrid>
    </Modal>
  )
}
