import { expect, test } from 'vitest'

import { plainEdits } from './plainEdits'

test('the bookkeeping of drains and drafts is hidden, and other objects stay whole', () => {
  const drain = '{"id":"c7","action":"drain","actor":"0a1b2c3d","createdAt":1,"expiresAt":1767323045000000000}'
  const shown = plainEdits([
    { op: 'add', object: 'control/c7', new: drain },
    { op: 'change', object: 'draft/d9', field: 'body', old: '"5b1f"', new: '"77aa"' },
    { op: 'add', object: 'monitor/web', new: '{"body":"ok"}' },
  ])

  expect(shown.map((edit) => edit.new)).toEqual([
    '{"action":"drain","expiresAt":"2026-01-02T03:04:05Z"}',
    '{"body":"ok"}',
  ])
})
