import IconChevronDown from '@tabler/icons-react/dist/esm/icons/IconChevronDown.mjs'
import IconChevronUp from '@tabler/icons-react/dist/esm/icons/IconChevronUp.mjs'
import { Link, useLocation } from '@tanstack/react-router'
import { useState } from 'react'

import { useFeatures } from './features'
import { pages } from './nav'

/** The sidebar. The pages of features that are not in use are folded away, unless one of them is open. */
export function Navigation({ chosen }: { chosen: () => void }) {
  const [unfolded, setUnfolded] = useState(false)
  const section = useLocation({ select: (l) => `/${l.pathname.split('/')[1]}` })
  const used = useFeatures()
  const folded = pages.filter((p) => used[p.to] === false)
  const Chevron = unfolded ? IconChevronUp : IconChevronDown

  const link = (p: (typeof pages)[number]) => (
    <Link
      key={p.to}
      to={p.to}
      className="navitem"
      onClick={chosen}
      activeOptions={{ exact: p.to === '/', includeSearch: false }}
    >
      <p.icon size={17} stroke={1.6} />
      {p.label}
    </Link>
  )

  return (
    <nav className="navbar" aria-label="Pages">
      {pages.filter((p) => !folded.includes(p)).map(link)}
      <button type="button" className="navitem" aria-expanded={unfolded} onClick={() => setUnfolded(!unfolded)}>
        <Chevron size={17} stroke={1.6} />
        More
      </button>
      {folded.filter((p) => unfolded || p.to === section).map(link)}
      <p className="keyhint">
        <a href="/docs" target="_blank" rel="noreferrer">
          Manual
        </a>
        <span className="from-sm">
          {' '}
          · <kbd>?</kbd> shortcuts
        </span>
      </p>
    </nav>
  )
}
