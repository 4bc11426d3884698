import { Text } from '@mantine/core'
import IconPlugOff from '@tabler/icons-react/dist/esm/icons/IconPlugConnectedX.mjs'
import { useLocation } from '@tanstack/react-router'
import { useLayoutEffect } from 'react'

import { useFreshness } from '../api/freshness'
import { useCluster, useOutOfDate, useStale } from '../api/guard'
import { manualOn } from '../shared/manual'
import { ManualLink } from '../shared/ManualLink'
import { Time } from '../shared/Time'
import { otherNodes } from './otherNodes'

const most = 4 // nodes

/** Turns the page grey while its data may be old, says why, and offers the other nodes. */
export function StaleBanner() {
  const readOnly = useStale()
  const outOfDate = useOutOfDate()
  const { paused, lastUpdate } = useFreshness()
  const cluster = useCluster()
  const path = useLocation({ select: (l) => l.href })

  const grey = paused || outOfDate || !!readOnly
  useLayoutEffect(() => {
    document.documentElement.toggleAttribute('data-stale', grey)
    return () => document.documentElement.removeAttribute('data-stale')
  }, [grey])
  if (!readOnly && !outOfDate) return null

  const others = cluster.data ? otherNodes(cluster.data.body, new URL(location.href)).slice(0, most) : []
  return (
    <div className="stale" role="alert">
      <IconPlugOff size={18} />
      <Text size="sm" component="div">
        <b>{outOfDate ? 'This page is out of date.' : 'Read only.'}</b>{' '}
        {readOnly ?? 'This node is not sending the current health.'}{' '}
        {outOfDate && cluster.data && (
          <span aria-live="off">
            Last update <Time at={lastUpdate ?? cluster.dataUpdatedAt} />.
          </span>
        )}
        <div className="spaced">
          {others.length > 0 && <b>Try another node:</b>}
          {others.map(({ name, origin, tunnel }) => (
            <span key={name}>
              {origin ? <a href={origin + path}>{name}</a> : name} {tunnel && <code>({tunnel})</code>}
            </span>
          ))}
          {!outOfDate && <ManualLink href={manualOn('leaderless')}>What to do</ManualLink>}
        </div>
      </Text>
    </div>
  )
}
