import { expect, test, vi } from 'vitest'
import { write } from '../../api/client'
import { tryChecks } from './trial'

vi.mock('../../api/client')

test('a server without a result stops the dialogs for servers, but not the editor', async () => {
  const checks = [{ check: 'web/a@web', result: 'unknown', blocking: true }]
  vi.mocked(write).mockResolvedValue({ body: { ok: false, total: 1, summary: 'Tried', checks } } as never)

  expect((await tryChecks([], true)).objection).toMatchObject({ checks })
  expect((await tryChecks([])).objection).toBeUndefined()
})
