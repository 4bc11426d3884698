import { Link } from '@tanstack/react-router'
import type { ReactNode } from 'react'

import { Page } from '../../shared/Page'
import css from '../changes/Changes.module.css'
import { Saved } from '../edit/Saved'
import type { Tab } from './search'

const tabs: { tab?: Tab; label: string; title: string }[] = [
  { label: 'Zones', title: 'Zones' },
  { tab: 'secondary', label: 'Secondary', title: 'Secondary zones' },
  { tab: 'transfers', label: 'Outgoing', title: 'Outgoing transfers' },
  { tab: 'keys', label: 'Keys', title: 'TSIG keys' },
]

/** The frame of the four lists under Zones. */
export function ZonesPage({
  tab,
  lead,
  actions,
  children,
}: {
  tab?: Tab
  lead: string
  actions: ReactNode
  children: ReactNode
}) {
  return (
    <Page title={tabs.find((t) => t.tab === tab)!.title} lead={lead} actions={actions}>
      <nav className={css.tabs} aria-label="Zones and transfers">
        {tabs.map((t) => (
          <Link key={t.label} to="/zones" search={{ tab: t.tab }} activeOptions={{ explicitUndefined: true }}>
            {t.label}
          </Link>
        ))}
      </nav>
      <Saved />
      {children}
    </Page>
  )
}
