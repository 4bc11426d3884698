import { Outlet } from '@tanstack/react-router'
import { useCallback, useEffect, useRef, useState } from 'react'
import { flushSync } from 'react-dom'

import { Box } from '../shared/ConfirmAction'
import { LastingDialogs } from '../shared/Lasting'
import { Opened } from '../shared/MenuButton'
import { later } from '../shared/later'
import { Footer } from './Footer'
import { Header } from './Header'
import { useKeys } from './Keys'
import { Navigation } from './Navigation'
import { Palette } from './Palette'
import { StaleBanner } from './StaleBanner'

const KeyHelp = later(() => import('./KeyHelp'))

// What a click or a key may want next, in that order.
const next = [Opened, Box]

/** The frame around each page. It is plain HTML: what is seen first should not wait for what is pressed later. */
export function Shell() {
  const main = useRef<HTMLElement>(null)
  const [menu, setMenu] = useState(false)
  const [help, setHelp] = useState<boolean>() // undefined: not yet asked for, nor loaded
  const [palette, setPalette] = useState(false)
  const goTo = () => flushSync(() => setPalette(true)) // the field must have the focus before the next key arrives
  const closePalette = useCallback(() => setPalette(false), [])
  useKeys({ help: () => setHelp((h) => !h), goTo })
  useEffect(() => { // one after the other, while nothing else is to be done
    let timer: ReturnType<typeof setTimeout>
    const ask = (i: number, after: number) => { timer = setTimeout(() => void next[i]?.ask().then(() => ask(i + 1, 1_000)), after) }
    ask(0, 7_000)
    return () => clearTimeout(timer)
  }, [])
  return (
    <div className="shell" data-menu={menu || undefined}>
      <a className="skip" href="#content" onClick={(e) => { e.preventDefault(); main.current?.focus() }}>Skip to the content</a>
      <header className="header"><Header menu={menu} toggle={() => setMenu(!menu)} help={() => setHelp(true)} goTo={goTo} /></header>
      <Navigation chosen={() => setMenu(false)} />
      <main className="main" id="content" ref={main} tabIndex={-1}>
        <StaleBanner />
        <LastingDialogs><Outlet /></LastingDialogs>
        <Footer />
      </main>
      {palette && <Palette close={closePalette} />}
      {help !== undefined && <KeyHelp opened={help} close={() => setHelp(false)} />}
    </div>
  )
}
