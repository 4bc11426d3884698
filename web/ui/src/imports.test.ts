import ts from 'typescript'
import { expect, test } from 'vitest'

const sources = import.meta.glob<string>('/src/**/*.{ts,tsx}', { query: '?raw', import: 'default', eager: true })

/** The source files that a file imports, lazily or only for their types too. */
function importsOf(file: string): string[] {
  const names = ts.preProcessFile(sources[file]!).importedFiles.map((imported) => imported.fileName)
  const paths = names.filter((name) => name.startsWith('.')).map((name) => new URL(name, `file://${file}`).pathname)

  return paths.flatMap((path) => ['.ts', '.tsx', '/index.tsx'].map((end) => path + end)).filter((f) => f in sources)
}

// The linter's import/no-cycle does not follow import(), and skips the files in lint-older.txt.
test('no file imports itself through others', () => {
  const cycles: string[] = []
  const done = new Set<string>()

  const visit = (file: string, path: string[]) => {
    if (path.includes(file)) {
      cycles.push([...path.slice(path.indexOf(file)), file].join(' → '))
    } else if (!done.has(file)) {
      for (const next of importsOf(file)) visit(next, [...path, file])
      done.add(file)
    }
  }
  for (const file of Object.keys(sources)) visit(file, [])

  expect(done).toContain('/src/main.ts')
  expect(cycles).toEqual([])
})
