import { expect, it } from 'vitest'
import { withoutRepeats } from './released-sources.js'

it('checks an unchanged source again only if a source that it reaches has changed', () => {
  const release = (name: string, last: string): Array<{ where: string, path: string, text: string }> => Object.entries({
    'app/main.ts': "import '../first.js'", 'first.ts': "import './last.js'", 'last.ts': `import './first.js'\n${last}`, 'alone.ts': "import 'raftmesh'"
  }).map(([file, text]) => ({ where: `${name} ${file}`, path: `/${name}/${file}`, text }))

  expect(withoutRepeats([...release('a', 'old'), ...release('b', 'old'), ...release('c', 'new')]).map(({ where }) => where))
    .toEqual(['a app/main.ts', 'a first.ts', 'a last.ts', 'a alone.ts', 'c app/main.ts', 'c first.ts', 'c last.ts'])
})
