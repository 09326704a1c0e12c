const SIDE_PIXELS = 256;

/** Crops a picture to a square JPEG. Only the pixels pass through the canvas, so Exif and XMP metadata stay on the device. */
export async function cleanPicture(file: Blob): Promise<Blob> {
  const picture = await createImageBitmap(file).catch(() => {
    throw new Error("This file is not a picture. Choose a JPEG, PNG or WebP file.");
  });
  const canvas = new OffscreenCanvas(SIDE_PIXELS, SIDE_PIXELS);
  const context = canvas.getContext("2d") as OffscreenCanvasRenderingContext2D;
  const side = Math.min(picture.width, picture.height);
  context.fillStyle = "white"; // JPEG has no transparency.
  context.fillRect(0, 0, SIDE_PIXELS, SIDE_PIXELS);
  context.imageSmoothingQuality = "high";
  context.drawImage(picture, (picture.width - side) / 2, (picture.height - side) / 2, side, side, 0, 0, SIDE_PIXELS, SIDE_PIXELS);
  return canvas.convertToBlob({ type: "image/jpeg", quality: 0.9 });
}
