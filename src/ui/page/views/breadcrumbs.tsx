/** The path of a znode, with a link to each of its ancestors. */
import { escapeLine } from '../../../runtime/text/encode-text.js';
import { linkTo } from '../address.js';

export function Breadcrumbs({ path }: { readonly path: string }) {
  const names = path.split('/').filter((name) => name !== '');
  const renderName = (name: string, index: number) => {
    const ancestor = `/${names.slice(0, index + 1).join('/')}`;
    return (
      <>
        {index > 0 && <span class="separator">/</span>}
        {index === names.length - 1 ? (
          <span aria-current="location">{escapeLine(name)}</span>
        ) : (
          <a href={linkTo('znodes', { path: ancestor })}>{escapeLine(name)}</a>
        )}
      </>
    );
  };
  return (
    <span class="breadcrumbs mono" role="navigation" aria-label="Path">
      <a class="separator" href={linkTo('znodes', { path: '/' })} title="Root">
        /
      </a>
      {names.map(renderName)}
    </span>
  );
}
