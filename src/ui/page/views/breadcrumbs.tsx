/** The path of a znode, with a link to each of its ancestors. */
import { useState } from 'preact/hooks';
import { escapeLine } from '../../../runtime/text/encode-text.js';
import { urlDecodeName } from '../../../runtime/text/url-decode.js';
import { linkTo } from '../address.js';

/** Shows a name. A URL-encoded one is decoded, and marked so that its slashes do not look like levels. */
function Name({ name }: { readonly name: string }) {
  const decoded = urlDecodeName(name);
  if (decoded === name) return <>{escapeLine(name)}</>;
  return (
    <span class="decoded" title={escapeLine(name)}>
      {escapeLine(decoded)}
    </span>
  );
}

export function Breadcrumbs({ path }: { readonly path: string }) {
  const names = path.split('/').filter((name) => name !== '');
  const renderName = (name: string, index: number) => {
    const ancestor = `/${names.slice(0, index + 1).join('/')}`;
    return (
      <>
        {index > 0 && <span class="separator">/</span>}
        {index === names.length - 1 ? (
          <span aria-current="location">
            <Name name={name} />
          </span>
        ) : (
          <a href={linkTo('znodes', { path: ancestor })}>
            <Name name={name} />
          </a>
        )}
      </>
    );
  };
  const [showsRealPath, setShowsRealPath] = useState(false);
  const isEncoded = names.some((name) => urlDecodeName(name) !== name);
  return (
    <span class="breadcrumbs mono" role="navigation" aria-label="Path">
      <a class="separator" href={linkTo('znodes', { path: '/' })} title="Root">
        /
      </a>
      {names.map(renderName)}
      {isEncoded && (
        <button type="button" aria-expanded={showsRealPath} onClick={() => setShowsRealPath(!showsRealPath)}>
          Real path
        </button>
      )}
      {isEncoded && showsRealPath && <span class="real-path">{escapeLine(path)}</span>}
    </span>
  );
}
