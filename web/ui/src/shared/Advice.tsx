import { Text } from '@mantine/core'

import { manualOn } from './manual'
import { ManualLink } from './ManualLink'

/** The pages that the API's advice refers to. */
const links = [
  { href: manualOn('connections'), label: 'Prepare your servers and clients' },
  { href: manualOn('renewals'), label: 'Keep certificates renewing' },
]

/** A sentence from the API. Where it tells the CLI's users the address of the manual's page, this shows a link. */
export function Advice({ text }: { text: string }) {
  const link = links.find(({ href }) => text.includes(`${href} on any node`))
  const [before, after] = link ? text.split(`${link.href} on any node`) : [text]

  return (
    <Text size="sm">
      {before}
      {link && <ManualLink href={link.href}>{link.label}</ManualLink>}
      {after}
    </Text>
  )
}
