import IconBook from '@tabler/icons-react/dist/esm/icons/IconBook.mjs'

/** A link to the manual that this node serves. It opens in a new tab, so that the page stays as it is. */
export function ManualLink({ href, children = 'Manual' }: { href: string; children?: string }) {
  return (
    <a className="manual" href={href} target="_blank" rel="noreferrer">
      <IconBook size={14} aria-hidden />
      {children}
    </a>
  )
}
