services:
  app:
    image: localhost:5000/shop:${SHOP_TAG}
    restart: unless-stopped
    ports: ["8000:8000"]
    environment:
      DATABASE_URL: postgres://shop:${DB_PASSWORD}@db/shop
      SMTP_HOST: smtp.example
      SMTP_PASSWORD: ${SMTP_PASSWORD}
    volumes: ["uploads:/srv/uploads"]
    depends_on:
      db: {condition: service_healthy}
  db:
    image: localhost:5000/postgres
    restart: unless-stopped
    environment:
      POSTGRES_USER: shop
      POSTGRES_PASSWORD: ${DB_PASSWORD}
    volumes: ["database:/var/lib/postgresql"]
    healthcheck: {test: "/usr/lib/postgresql/*/bin/pg_isready -h 127.0.0.1 -U shop", interval: 1s, retries: 120}
volumes:
  uploads:
  database:
