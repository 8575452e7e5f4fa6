import { useLayoutEffect, useRef, useState } from 'preact/hooks';

/** Returns a ref, and the size of its element. Drawings use pixels, so that text is not scaled. */
export function useSize<Kind extends Element>() {
  const element = useRef<Kind>(null);
  const [width, setWidth] = useState(320);
  const [height, setHeight] = useState(320);
  useLayoutEffect(() => {
    const measure = (): void => {
      setWidth(element.current!.clientWidth);
      setHeight(element.current!.clientHeight);
    };
    measure();
    const observer = new ResizeObserver(measure);
    observer.observe(element.current!);
    return () => observer.disconnect();
  }, []);
  return [element, width, height] as const;
}
