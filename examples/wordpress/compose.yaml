# WordPress with MariaDB. wordpress_images.py builds the images, and the passwords are in .env.
services:
  app:
    image: localhost/wordpress
    restart: unless-stopped
    ports: ["8080:8080"]
    environment:
      WORDPRESS_DB_HOST: database
      WORDPRESS_DB_NAME: wordpress
      WORDPRESS_DB_USER: wordpress
      WORDPRESS_DB_PASSWORD: ${DATABASE_PASSWORD}
      WORDPRESS_AUTH_KEY: ${AUTH_KEY}
    volumes:
      - uploads:/var/lib/wordpress/wp-content/uploads
    depends_on:
      database: {condition: service_healthy}

  database:
    image: localhost/mariadb
    restart: unless-stopped
    environment:
      MYSQL_ROOT_PASSWORD: ${ROOT_PASSWORD}
      MYSQL_DATABASE: wordpress
      MYSQL_USER: wordpress
      MYSQL_PASSWORD: ${DATABASE_PASSWORD}
    volumes:
      - database:/var/lib/mysql
    healthcheck:
      test: [CMD, mariadb-admin, ping, -h, 127.0.0.1]
      start_period: 2m
      start_interval: 1s

volumes:
  database:
  uploads:
